package dev.tidemark.server.join;

import static java.util.Objects.requireNonNull;

import dev.tidemark.config.ListenerConfig;
import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.env.Directory;
import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.logdir.LogDirRejectedException;
import dev.tidemark.quorum.KnownControllers;
import dev.tidemark.server.fs.FileDirectory;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The configs that a formatted node need not set, because its log directories have them. */
public final class StoredConfigs {
  private static final Logger LOG = LoggerFactory.getLogger(StoredConfigs.class);

  private StoredConfigs() {}

  /** Returns the node id and, for a broker-only node, the controllers, unless they are set. */
  public static Map<String, String> missingIn(Map<String, String> properties) {
    Map<String, String> stored = new TreeMap<>();
    String paths =
        properties.getOrDefault(
            "log.dirs",
            properties.getOrDefault(
                "log.dir",
                String.join(",", requireNonNull(SupportedConfigs.LOG_DIR.defaultValue()))));
    for (String path : SupportedConfigs.LOG_DIRS.parse(paths)) {
      try {
        Directory logDir = new FileDirectory(Path.of(path));
        if (!hasNodeId(properties)) {
          LogDirIdentity.read(logDir)
              .ifPresent(own -> stored.putIfAbsent("node.id", String.valueOf(own.nodeId())));
        }
        if (lacksControllers(properties)) {
          new KnownControllers(logDir, ListenerConfig.of(properties).controllerName())
              .read()
              .forEach(address ->
                  stored.merge(
                      "controller.quorum.bootstrap.servers",
                      address.text(),
                      (list, next) -> list + "," + next));
        }
      } catch (IOException | LogDirRejectedException | InvalidPathException e) {
        LOG.debug("Skipping {}; the command that opens it reports the error", path, e);
      }
    }
    return stored;
  }

  /** Whether the node id is set. In Kafka, a negative broker.id means unset. */
  public static boolean hasNodeId(Map<String, String> properties) {
    return properties.containsKey("node.id")
        || !properties.getOrDefault("broker.id", "-1").startsWith("-");
  }

  /** A node with any list of its own reads the stored controllers later, and tells them apart. */
  private static boolean lacksControllers(Map<String, String> properties) {
    return properties.getOrDefault("process.roles", "").equals("broker")
        && !properties.containsKey("controller.quorum.bootstrap.servers")
        && !properties.containsKey("controller.quorum.voters")
        && properties.getOrDefault("tidemark.form", "").isBlank()
        && properties.getOrDefault("tidemark.join", "").isBlank();
  }
}
