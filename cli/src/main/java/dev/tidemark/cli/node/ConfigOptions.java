package dev.tidemark.cli.node;

import java.util.Map;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that locate a node's configs. */
public final class ConfigOptions {
  @Option(
      names = "--config",
      required = true,
      paramLabel = "FILE",
      description = "The node's config file (server.properties), with Kafka's keys.")
  String config = "";

  @Mixin OverrideOption overrides = new OverrideOption();

  @Option(
      names = "--env",
      description =
          "Also read KAFKA_* environment variables, such as KAFKA_NODE_ID; they override the file.")
  boolean env;

  public ServerOptions toServerOptions() {
    return new ServerOptions(config, overrides.values(), env ? System.getenv() : Map.of());
  }
}
