package dev.tidemark.quorum;

import java.util.List;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import org.apache.kafka.common.message.AddRaftVoterRequestData;
import org.apache.kafka.common.message.BeginQuorumEpochRequestData;
import org.apache.kafka.common.message.EndQuorumEpochRequestData;
import org.apache.kafka.common.message.UpdateRaftVoterRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.raft.LeaderAndEpoch;

/**
 * Detects the requests that would make Kafka's Raft client throw. The client is unusable after an
 * exception, so each such request would cost a reopening of the log and an election.
 */
record RaftRequestChecks(
    int nodeId, String listenerName, LeaderAndEpoch known, IntPredicate isKnownVoter) {
  private static final int MAX_ENDPOINTS = 100;

  boolean isValid(ApiMessage request) {
    return switch (request) {
      case AddRaftVoterRequestData add -> areValid(add.listeners().stream().map(one -> one.name()));
      case UpdateRaftVoterRequestData update ->
          areValid(update.listeners().stream().map(one -> one.name()));
      case BeginQuorumEpochRequestData begin ->
          areReachable(begin.leaderEndpoints().stream().map(one -> one.name()))
              && begin.topics().stream()
                  .flatMap(topic -> topic.partitions().stream())
                  .allMatch(one ->
                      mayLead(
                          one.leaderId(), one.leaderEpoch(), !begin.leaderEndpoints().isEmpty()));
      case EndQuorumEpochRequestData end ->
          areReachable(end.leaderEndpoints().stream().map(one -> one.name()))
              && end.topics().stream()
                  .flatMap(topic -> topic.partitions().stream())
                  .allMatch(one ->
                      mayLead(one.leaderId(), one.leaderEpoch(), !end.leaderEndpoints().isEmpty()));
      default -> true;
    };
  }

  /**
   * Whether the leader's endpoints are valid and include this node's listener. An empty list
   * passes, since Raft then uses the endpoints in the voter set.
   */
  private boolean areReachable(Stream<String> listenerNames) {
    List<String> names = listenerNames.toList();
    return areValid(names.stream())
        && (names.isEmpty() || names.stream().anyMatch(listenerName::equalsIgnoreCase));
  }

  private static boolean areValid(Stream<String> listenerNames) {
    List<String> names = listenerNames.toList();
    return names.size() <= MAX_ENDPOINTS && names.stream().noneMatch(String::isBlank);
  }

  /**
   * Whether Raft can handle a request that names this leader. An earlier epoch passes, since Raft
   * rejects that itself.
   */
  private boolean mayLead(int leaderId, int epoch, boolean hasEndpoints) {
    if (epoch < known.epoch()) {
      return true;
    }
    boolean contradicts = epoch == known.epoch() && known.leaderId().orElse(leaderId) != leaderId;
    boolean isFollowed = epoch == known.epoch() && known.isLeader(leaderId);
    return leaderId >= 0
        && leaderId != nodeId
        && !contradicts
        && (hasEndpoints || isFollowed || isKnownVoter.test(leaderId));
  }
}
