package dev.tidemark.cli.dev;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.server.node.NodeConfigs;
import java.io.IOException;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.slf4j.LoggerFactory;

/** What {@code dev --override} does to each broker's configs. */
final class DevOverrides {
  private static final String SERVER = "run 'tidemark server' for other values";

  /** The configs that differ between the brokers or keep them on loopback, with the remedy. */
  private static final Map<String, String> RESERVED =
      Map.ofEntries(
          Map.entry("node.id", SERVER),
          Map.entry("broker.id", SERVER),
          Map.entry("process.roles", "use --voters"),
          Map.entry("controller.listener.names", SERVER),
          Map.entry("controller.quorum.bootstrap.servers", "use --voters"),
          Map.entry("controller.quorum.voters", "use --voters"),
          Map.entry("listeners", "use --port, or " + SERVER),
          Map.entry("advertised.listeners", "use --port, or " + SERVER),
          Map.entry("tidemark.http.listener", "use --http-port"),
          Map.entry("tidemark.schemas.listener", "use --registry-port"),
          Map.entry("tidemark.form", SERVER),
          Map.entry("tidemark.join", SERVER),
          Map.entry("log.dir", "use --data-dir"),
          Map.entry("log.dirs", "use --data-dir"));

  private final Map<String, String> values;

  /** All brokers have the same warnings, which are logged once. */
  private final Set<String> warned = new HashSet<>();

  DevOverrides(Map<String, String> values) throws CommandException {
    for (String key : values.keySet()) {
      if (RESERVED.containsKey(key)) {
        throw CommandException.usage(
            "--override %s is not possible, since dev chooses that config for each broker; %s"
                .formatted(key, RESERVED.get(key)));
      }
    }
    this.values = values;
  }

  boolean has(String key) {
    return values.containsKey(key);
  }

  /** Returns a broker's configs with the overrides, validated as those of {@code server}. */
  Map<String, String> applyTo(Map<String, String> configs) throws CommandException {
    if (values.isEmpty()) {
      return configs;
    }
    try {
      NodeConfigs all = NodeConfigs.overriding(configs, "dev", values);
      all.warnings().stream()
          .filter(warned::add)
          .forEach(LoggerFactory.getLogger(DevOverrides.class)::warn);
      return new LinkedHashMap<>(all.values());
    } catch (IOException | InvalidConfigException e) {
      throw CommandException.failed(FailureText.of(e), e);
    }
  }
}
