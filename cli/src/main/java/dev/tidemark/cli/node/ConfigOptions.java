package dev.tidemark.cli.node;

import java.util.Map;
import picocli.CommandLine.Option;

/**
 * The options that locate a node's configs. {@code backup} and {@code restore} take them as an
 * argument group, in which picocli allows no mixin.
 */
public final class ConfigOptions extends OverrideOption {
  @Option(
      names = "--config",
      required = true,
      paramLabel = "FILE",
      description = "The node's config file (server.properties), with Kafka's keys.")
  String config = "";

  @Option(
      names = "--env",
      description =
          "Also read KAFKA_* environment variables, such as KAFKA_NODE_ID; they override the file.")
  boolean env;

  public ServerOptions toServerOptions() {
    return new ServerOptions(config, overrides(), env ? System.getenv() : Map.of());
  }
}
