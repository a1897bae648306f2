package dev.tidemark.config;

/** The values of settings as they hold somewhere, or at some time. */
@FunctionalInterface
public interface ConfigValues {
  /** The value of a setting that has one by default. */
  <T> T get(ConfigDefinition<T> setting);
}
