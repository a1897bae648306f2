package dev.tidemark.server.node;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.logdir.LogDirRejectedException;
import dev.tidemark.logdir.NewClusterPermit;
import dev.tidemark.quorum.ExclusionMarker;
import dev.tidemark.server.fs.FileDirectory;
import dev.tidemark.server.tls.NodeTls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Finds out whether a node could start, without starting it. It opens no port and changes no file,
 * so the node may be running.
 */
public final class NodeCheck {
  private NodeCheck() {}

  /**
   * Loads the key stores and login modules that the configs name.
   *
   * @throws InvalidConfigException for the first that cannot be used
   */
  public static void requireCredentials(BrokerConfig config) throws InterruptedException {
    NodeTls unusedTls = new NodeTls(config);
    NodeLinks unusedLinks = new NodeLinks(config);
    NodeStores.of(config).close();
    NodeSasl sasl = new NodeSasl(config, 1);
    try {
      sasl.open();
    } finally {
      sasl.close();
    }
  }

  public static boolean isFormatted(BrokerConfig config) {
    return config.logDirs().stream()
        .anyMatch(dir -> Files.exists(Path.of(dir, LogDirIdentity.FILE)));
  }

  /** Whether the node has a {@link NewClusterPermit}. */
  public static boolean mayFormCluster(BrokerConfig config) {
    return Files.exists(Path.of(config.logDirs().getFirst(), NewClusterPermit.FILE));
  }

  /** Says why the node must not start on its data, whatever the other nodes do. */
  public static Optional<String> reasonToStayOut(BrokerConfig config) {
    Path first = Path.of(config.logDirs().get(0));
    try {
      if (!Files.exists(first.resolve(LogDirIdentity.FILE))) {
        return Optional.empty();
      }
      FileDirectory directory = new FileDirectory(first);
      int owner =
          LogDirIdentity.read(directory).map(LogDirIdentity::nodeId).orElse(config.nodeId());
      return owner == config.nodeId()
          ? ExclusionMarker.read(directory)
          : Optional.of(
              "%s belongs to node %d, but node.id is %d; correct node.id or log.dirs"
                  .formatted(first, owner, config.nodeId()));
    } catch (LogDirRejectedException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    } catch (IOException e) {
      return Optional.empty(); // the node reports a failed disk better, and it may recover
    }
  }
}
