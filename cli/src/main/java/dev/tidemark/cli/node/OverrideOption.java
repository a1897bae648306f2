package dev.tidemark.cli.node;

import java.util.LinkedHashMap;
import java.util.Map;
import picocli.CommandLine.Option;

/** The option that sets a node's configs on the command line. */
public class OverrideOption {
  @Option(
      names = "--override",
      paramLabel = "KEY=VALUE",
      description = "Sets a broker config, in place of any other value; may be repeated.")
  Map<String, String> overrides = new LinkedHashMap<>();

  public Map<String, String> overrides() {
    return overrides;
  }
}
