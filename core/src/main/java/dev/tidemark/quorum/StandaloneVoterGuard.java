package dev.tidemark.quorum;

import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BeginQuorumEpochRequestData;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.raft.KafkaRaftClient;
import org.apache.kafka.raft.SeededRaftClient;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a voter that was reformatted with {@code --standalone} apart from the quorum it belonged
 * to. Such a node elects itself, and kafka-raft follows any leader with the right cluster id and a
 * higher epoch. So a sole voter names its directory in its responses, and peers that know that
 * voter by another directory drop them.
 */
final class StandaloneVoterGuard {
  private static final Logger LOG = LoggerFactory.getLogger(StandaloneVoterGuard.class);

  /** Holds the node id and the directory id. */
  private static final int TAG = 10_042;

  private static final int BYTES = Integer.BYTES + 2 * Long.BYTES;

  private final KafkaRaftClient<?> client;
  private final QuorumSettings settings;
  private final Set<Integer> logged = new HashSet<>();

  StandaloneVoterGuard(KafkaRaftClient<?> client, QuorumSettings settings) {
    this.client = client;
    this.settings = settings;
  }

  /** Adds this node's identity to a response for a peer, if it is the sole voter. */
  void sign(ApiMessage response, short version) {
    if (SeededRaftClient.isOnlyVoter(client)
        && RaftApis.isSent(ApiKeys.forId(response.apiKey()), version)) {
      Uuid directory = settings.directoryId();
      ByteBuffer key =
          ByteBuffer.allocate(BYTES)
              .putInt(settings.nodeId())
              .putLong(directory.getMostSignificantBits())
              .putLong(directory.getLeastSignificantBits());
      response.unknownTaggedFields().add(new RawTaggedField(TAG, key.array()));
    }
  }

  /** True if the response comes from a reformatted voter and must not reach raft. */
  boolean isForeign(ApiMessage response) {
    for (RawTaggedField field : response.unknownTaggedFields()) {
      if (field.tag() == TAG && field.size() == BYTES) {
        ByteBuffer key = ByteBuffer.wrap(field.data());
        return isReformatted(key.getInt(), new Uuid(key.getLong(), key.getLong()));
      }
    }
    return false;
  }

  private boolean isReformatted(int nodeId, Uuid directoryId) {
    boolean reformatted =
        !SeededRaftClient.isVoter(client, nodeId, directoryId)
            && client
                .voterNode(nodeId, ListenerName.normalised(settings.listenerName()))
                .isPresent();
    if (reformatted && logged.add(nodeId)) {
      LOG.error(
          "Ignoring controller {}: it runs a quorum of its own on the new directory {}; {}",
          nodeId,
          directoryId,
          QuorumBootstrap.SEE_RUNBOOK);
    }
    return reformatted;
  }

  /** The reason to stop, if the request shows that this node is the reformatted voter. */
  @Nullable QuorumConflictException conflictIn(ApiMessage request) {
    if (!(request instanceof BeginQuorumEpochRequestData begin)
        || !SeededRaftClient.isOnlyVoter(client)
        || !settings.clusterId().equals(begin.clusterId())
        || begin.voterId() != settings.nodeId()) {
      return null;
    }
    return begin.topics().stream()
        .flatMap(topic -> topic.partitions().stream())
        .filter(partition -> !partition.voterDirectoryId().equals(settings.directoryId()))
        .map(
            partition ->
                new QuorumConflictException(
                    "node %d was formatted with --standalone, but its cluster already has a quorum, led by controller %d. Empty this node's log directories and format it with --no-initial-controllers"
                        .formatted(settings.nodeId(), partition.leaderId())))
        .findFirst()
        .orElse(null);
  }
}
