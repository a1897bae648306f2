package dev.tidemark.controller.member;

import dev.tidemark.quorum.QuorumAddress;
import dev.tidemark.quorum.RaftMetadataLog;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ReplicaState;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeQuorumRequest;

/**
 * What the leader of the metadata log knows of the nodes that fetch from it.
 *
 * @param voters the latest voters, which may not be committed yet
 * @param addresses the voters' controller addresses
 */
record QuorumProgress(
    int leaderId,
    List<Replica> voters,
    List<Replica> observers,
    Map<Integer, QuorumAddress> addresses) {
  /** A running node fetches several times a second. */
  private static final long MAX_LAG_MS = 2_000;

  record Replica(int id, Uuid directoryId, boolean isFetching, boolean isCaughtUp) {
    boolean is(Member member) {
      return id == member.id() && directoryId.equals(member.directoryId());
    }
  }

  /** Calls back with an empty result unless this node leads. */
  static void read(
      RaftMetadataLog log, String listenerName, Consumer<Optional<QuorumProgress>> callback) {
    log.handle(
        ApiKeys.DESCRIBE_QUORUM.latestVersion(),
        DescribeQuorumRequest.singletonRequest(Topic.CLUSTER_METADATA_TOPIC_PARTITION),
        response -> callback.accept(of((DescribeQuorumResponseData) response, listenerName)));
  }

  private static Optional<QuorumProgress> of(
      DescribeQuorumResponseData response, String listenerName) {
    Map<Integer, QuorumAddress> addresses = new TreeMap<>();
    for (var node : response.nodes()) {
      var listener = node.listeners().find(listenerName);
      if (listener != null) {
        addresses.put(node.nodeId(), new QuorumAddress(listener.host(), listener.port()));
      }
    }
    return response.topics().stream()
        .flatMap(topic -> topic.partitions().stream())
        .filter(partition -> partition.errorCode() == Errors.NONE.code())
        .findFirst()
        .map(partition -> {
          // The leader reports its own clock as its last fetch.
          long nowMs =
              partition.currentVoters().stream()
                  .mapToLong(ReplicaState::lastFetchTimestamp)
                  .max()
                  .orElse(0);
          return new QuorumProgress(
              partition.leaderId(),
              replicas(partition.currentVoters(), nowMs),
              replicas(partition.observers(), nowMs),
              addresses);
        });
  }

  private static List<Replica> replicas(List<ReplicaState> states, long nowMs) {
    long sinceMs = Math.max(0, nowMs - MAX_LAG_MS);
    return states.stream()
        .map(one ->
            new Replica(
                one.replicaId(),
                one.replicaDirectoryId(),
                one.lastFetchTimestamp() >= sinceMs,
                one.lastCaughtUpTimestamp() >= sinceMs))
        .sorted(Comparator.comparingInt(Replica::id))
        .toList();
  }

  Stream<Replica> all() {
    return Stream.concat(voters.stream(), observers.stream());
  }

  boolean hasVoter(int id) {
    return voters.stream().anyMatch(voter -> voter.id() == id);
  }

  /** Whether the voters still come from controller.quorum.voters, and so cannot change. */
  boolean isStatic() {
    return voters.stream().anyMatch(voter -> voter.directoryId().equals(Uuid.ZERO_UUID));
  }
}
