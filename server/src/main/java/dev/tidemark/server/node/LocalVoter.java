package dev.tidemark.server.node;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.env.Directory;
import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.logdir.LogDirectories;
import dev.tidemark.quorum.QuorumAddress;
import dev.tidemark.server.fs.FileDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;

/** The voter identity and endpoint of a formatted controller on this machine. */
public record LocalVoter(
    String clusterId, int nodeId, Uuid directoryId, String listenerName, String host, int port) {

  /**
   * Reads the voter from server.properties and the first log directory; the node may be running.
   */
  public static LocalVoter read(Map<String, String> properties) throws IOException {
    BrokerConfig config = BrokerConfig.parse(properties);
    if (config.allListeners().controllers().isEmpty()) {
      throw new IllegalArgumentException(
          "node %d cannot vote: it needs the controller role and a controller listener"
              .formatted(config.nodeId()));
    }
    Directory directory = new FileDirectory(Path.of(config.logDirs().get(0)));
    LogDirIdentity identity = LogDirectories.load(List.of(directory), config.nodeId()).get(0);
    QuorumAddress address = NodeFormat.ownAddress(config);
    return new LocalVoter(
        identity.clusterId(),
        config.nodeId(),
        identity.directoryId(),
        config.cluster().controllerListener(),
        address.host(),
        address.port());
  }
}
