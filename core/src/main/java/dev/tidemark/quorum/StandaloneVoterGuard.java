package dev.tidemark.quorum;

import dev.tidemark.protocol.field.PrivateField;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.BeginQuorumEpochRequestData;
import org.apache.kafka.common.message.EndQuorumEpochRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.VoteRequestData;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.raft.KafkaRaftClient;
import org.apache.kafka.raft.RaftUtil;
import org.apache.kafka.raft.SeededRaftClient;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a voter that was reformatted with {@code --standalone} apart from its former quorum. Such a
 * node elects itself, and kafka-raft follows any leader with the right cluster id and a higher
 * epoch. So a node that is its quorum's only voter adds its directory id to its responses, and a
 * peer that knows that voter under another directory id drops those responses.
 */
final class StandaloneVoterGuard {
  private static final Logger LOG = LoggerFactory.getLogger(StandaloneVoterGuard.class);

  private static final int BYTES = Integer.BYTES + 2 * Long.BYTES;

  private static final int MAX_EPOCHS_AHEAD = 1_000;

  private final KafkaRaftClient<?> client;
  private final QuorumNodeConfig config;
  private final Set<Integer> logged = new HashSet<>();
  private boolean warned;

  StandaloneVoterGuard(KafkaRaftClient<?> client, QuorumNodeConfig config) {
    this.client = client;
    this.config = config;
  }

  /** Adds this node's identity to a response for a peer, if it is the only voter. */
  void sign(ApiMessage response, short version) {
    if (SeededRaftClient.isOnlyVoter(client)
        && RaftApis.isSent(ApiKeys.forId(response.apiKey()), version)) {
      Uuid directory = config.directoryId();
      ByteBuffer key =
          ByteBuffer.allocate(BYTES)
              .putInt(config.nodeId())
              .putLong(directory.getMostSignificantBits())
              .putLong(directory.getLeastSignificantBits());
      PrivateField.SOLE_VOTER.put(response, key.array());
    }
  }

  /** Whether the response comes from a reformatted voter and must not reach Raft. */
  boolean isForeign(ApiMessage response) {
    ByteBuffer key = PrivateField.SOLE_VOTER.entriesIn(response);
    return key.remaining() == BYTES
        && isReformatted(key.getInt(), new Uuid(key.getLong(), key.getLong()));
  }

  private boolean isReformatted(int nodeId, Uuid directoryId) {
    boolean reformatted =
        !SeededRaftClient.isVoter(client, nodeId, directoryId)
            && client.voterNode(nodeId, ListenerName.normalised(config.listenerName())).isPresent();
    if (reformatted && logged.add(nodeId)) {
      LOG.error(
          "Ignoring controller {}: it runs a quorum of its own on the new directory {}; {}",
          nodeId,
          directoryId,
          QuorumBootstrap.SEE_RUNBOOK);
    }
    return reformatted;
  }

  /**
   * Whether this node is the only voter and the request refers to an election that cannot have
   * happened without it. Such a request would make Raft resign, or raise the epoch to its maximum.
   */
  boolean isImpossible(ApiMessage request) {
    if (!SeededRaftClient.isOnlyVoter(client)) {
      return false;
    }
    int epoch = client.leaderAndEpoch().epoch();
    if (request instanceof BeginQuorumEpochRequestData begin) {
      return foreignClaim(begin) != null
          || begin.topics().stream()
              .flatMap(topic -> topic.partitions().stream())
              .anyMatch(partition -> partition.leaderEpoch() > epoch);
    }
    if (request instanceof EndQuorumEpochRequestData end) {
      return end.topics().stream()
          .flatMap(topic -> topic.partitions().stream())
          .anyMatch(partition -> partition.leaderEpoch() > epoch);
    }
    // Tolerate a slightly later epoch in a Vote: a voter that was just removed may still stand for
    // election.
    return request instanceof VoteRequestData vote
        && vote.topics().stream()
            .flatMap(topic -> topic.partitions().stream())
            .anyMatch(partition -> partition.replicaEpoch() - (long) epoch > MAX_EPOCHS_AHEAD);
  }

  /**
   * Returns the request's partition data if its sender knows this node under another directory id,
   * and null otherwise.
   */
  private BeginQuorumEpochRequestData.@Nullable PartitionData foreignClaim(
      BeginQuorumEpochRequestData begin) {
    if (!config.clusterId().equals(begin.clusterId()) || begin.voterId() != config.nodeId()) {
      return null;
    }
    return begin.topics().stream()
        .flatMap(topic -> topic.partitions().stream())
        .filter(partition -> !partition.voterDirectoryId().equals(config.directoryId()))
        .findFirst()
        .orElse(null);
  }

  /**
   * Checks a request that {@link #isImpossible} rejected, if it suggests that this node is the
   * reformatted voter. Any peer could have sent the request, so this polls the configured bootstrap
   * servers, and calls {@code stop} if one of them leads in the request's epoch.
   */
  void investigate(
      ApiMessage request, RaftChannel channel, Consumer<QuorumConflictException> stop) {
    var claim = request instanceof BeginQuorumEpochRequestData begin ? foreignClaim(begin) : null;
    if (claim == null) {
      return;
    }
    String conflict =
        "node %d was formatted with --standalone, but its cluster already has a quorum, led by controller %d. Empty this node's log directories and format it with --no-initial-controllers"
            .formatted(config.nodeId(), claim.leaderId());
    if (!warned) {
      warned = true;
      LOG.warn(
          "A peer claims that {}. This node stops if one of controller.quorum.bootstrap.servers confirms that.",
          conflict);
    }
    FetchRequestData fetch =
        RaftUtil.singletonFetchRequest(
                Topic.CLUSTER_METADATA_TOPIC_PARTITION,
                Uuid.METADATA_TOPIC_ID,
                partition ->
                    partition.setCurrentLeaderEpoch(claim.leaderEpoch()).setLastFetchedEpoch(0))
            .setClusterId(config.clusterId())
            .setMaxBytes(1);
    channel.pollBootstrapServers(
        fetch,
        response -> {
          if (isFromAnotherLeader(response)) {
            stop.accept(new QuorumConflictException(conflict));
          }
        });
  }

  /**
   * Whether another node served the Fetch, which only a leader does. The leader id is checked
   * because this node may itself be a bootstrap server under another host name.
   */
  private boolean isFromAnotherLeader(ApiMessage response) {
    return response instanceof FetchResponseData fetched
        && fetched.responses().stream()
            .flatMap(topic -> topic.partitions().stream())
            .anyMatch(partition ->
                partition.errorCode() == Errors.NONE.code()
                    && partition.currentLeader().leaderId() != config.nodeId());
  }
}
