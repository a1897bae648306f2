package dev.tidemark.cli.failover;

import dev.tidemark.cli.failover.FailoverPlan.Move;
import dev.tidemark.protocol.AdminErrors;
import dev.tidemark.protocol.AdminErrors.Failure;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.protocol.field.ElectionTargetField;
import dev.tidemark.server.survey.ClusterCalls;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.protocol.Errors;

/** The controller requests of a failover. */
final class ElectionCalls {
  private static final int TIMEOUT_MS = 30_000;

  private final ClusterCalls calls;

  ElectionCalls(ClusterCalls calls) {
    this.calls = calls;
  }

  /** Sets the order of replica lists, which moves no data. */
  void reorder(List<Move> moves, Function<Move, List<Integer>> order) throws IOException {
    if (moves.isEmpty()) {
      return;
    }
    Map<TopicPartition, List<Integer>> replicas = new LinkedHashMap<>();
    moves.forEach(move -> replicas.put(move.partition(), order.apply(move)));
    var request = AdminRequests.reassign(replicas).setTimeoutMs(TIMEOUT_MS);
    for (Failure failure : AdminErrors.of(calls.any(request, TIMEOUT_MS))) {
      String action =
          failure.resource().isEmpty()
              ? "Reordering replicas"
              : "Reordering the replicas of " + failure.resource();
      ClusterCalls.check(action, failure.error().code(), failure.message());
    }
  }

  /**
   * Requests the elections, and returns the errors of the rejected ones. A timeout is not a
   * rejection, since the election continues.
   */
  Map<TopicPartition, String> elect(List<Move> moves) throws IOException {
    Move first = moves.get(0);
    var request =
        AdminRequests.elect(first.isUnclean(), moves.stream().map(Move::partition).toList())
            .setTimeoutMs(TIMEOUT_MS);
    if (first.isUnclean()) {
      ElectionTargetField.put(request, first.to());
    }
    var response =
        (ElectLeadersResponseData) calls.any(request, TIMEOUT_MS + ClusterCalls.TIMEOUT_MS);
    ClusterCalls.check("ElectLeaders", response.errorCode(), null);
    Map<TopicPartition, String> rejected = new HashMap<>();
    for (var topic : response.replicaElectionResults()) {
      for (var one : topic.partitionResult()) {
        Errors error = Errors.forCode(one.errorCode());
        if (error != Errors.NONE
            && error != Errors.ELECTION_NOT_NEEDED
            && error != Errors.REQUEST_TIMED_OUT) {
          rejected.put(
              new TopicPartition(topic.topic(), one.partitionId()),
              error + ": " + one.errorMessage());
        }
      }
    }
    return rejected;
  }
}
