package dev.tidemark.quorum;

import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The config of a quorum node. Whether it is a voter or an observer is determined by the log.
 *
 * @param nodeId node.id
 * @param directoryId the id of the log directory that holds the metadata log
 * @param clusterId peers with another cluster id are rejected
 * @param listenerName the first of controller.listener.names
 * @param address this node's advertised address as a voter; null if it has none
 * @param bootstrapServers controller.quorum.bootstrap.servers; may be empty for a single voter
 * @param canVote true for a controller, which may become a voter
 * @param staticVoters controller.quorum.voters: the voters until the log has a voter set
 * @param otherListeners this node's other controller listeners, by name, so that the quorum can
 *     move to another listener one node at a time
 * @param listed where to look for voters that are not at their stored addresses
 */
public record QuorumNodeConfig(
    int nodeId,
    Uuid directoryId,
    String clusterId,
    String listenerName,
    @Nullable QuorumAddress address,
    List<QuorumAddress> bootstrapServers,
    boolean canVote,
    QuorumTimeouts timeouts,
    SnapshotConfig snapshots,
    List<QuorumVoter> staticVoters,
    Map<String, QuorumAddress> otherListeners,
    ListedControllers listed) {
  public QuorumNodeConfig {
    bootstrapServers = List.copyOf(bootstrapServers);
  }

  QuorumNodeConfig withoutStaticVoters() {
    return new QuorumNodeConfig(
        nodeId,
        directoryId,
        clusterId,
        listenerName,
        address,
        bootstrapServers,
        canVote,
        timeouts,
        snapshots,
        List.of(),
        otherListeners,
        listed);
  }
}
