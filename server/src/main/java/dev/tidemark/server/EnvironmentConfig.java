package dev.tidemark.server;

import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** Reads configs from {@code KAFKA_*} variables, spelled as for Apache Kafka's container image. */
public final class EnvironmentConfig {
  private static final String PREFIX = "KAFKA_";

  private EnvironmentConfig() {}

  /** In a name, one underscore stands for a dot, two for an underscore and three for a dash. */
  public static Map<String, String> read(Map<String, String> environment) {
    Map<String, String> configs = new TreeMap<>();
    environment.forEach(
        (name, value) -> {
          if (name.startsWith(PREFIX)) {
            String dotted =
                name.substring(PREFIX.length()).toLowerCase(Locale.ROOT).replace('_', '.');
            configs.put(dotted.replace("...", "-").replace("..", "_"), value.strip());
          }
        });
    return configs;
  }
}
