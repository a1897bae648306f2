package dev.tidemark.cli.node;

import java.util.LinkedHashMap;
import java.util.Map;
import picocli.CommandLine.Option;

/** The options that locate a node's configs. */
public final class ConfigOptions {
  @Option(
      names = "--config",
      required = true,
      paramLabel = "FILE",
      description = "The node's config file (server.properties), with Kafka's keys.")
  String config = "";

  @Option(
      names = "--override",
      paramLabel = "KEY=VALUE",
      description = "Overrides a config of the file; may be repeated.")
  Map<String, String> overrides = new LinkedHashMap<>();

  @Option(
      names = "--env",
      description =
          "Also read KAFKA_* environment variables, such as KAFKA_NODE_ID; they override the file.")
  boolean env;

  public ServerOptions toServerOptions() {
    return new ServerOptions(config, overrides, env ? System.getenv() : Map.of());
  }
}
