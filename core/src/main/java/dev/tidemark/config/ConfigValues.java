package dev.tidemark.config;

/** A source of config values, static or dynamic. */
@FunctionalInterface
public interface ConfigValues {
  /** Returns the value of a config that has a default. */
  <T> T get(ConfigDefinition<T> definition);
}
