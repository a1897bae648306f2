package dev.tidemark.cli.failover;

import dev.tidemark.cli.failover.FailoverPlan.Move;
import dev.tidemark.cli.survey.ClusterCalls;
import dev.tidemark.protocol.ElectionTargetField;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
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
    var request = new AlterPartitionReassignmentsRequestData().setTimeoutMs(TIMEOUT_MS);
    byTopic(moves)
        .forEach(
            (topic, ofTopic) ->
                request
                    .topics()
                    .add(
                        new AlterPartitionReassignmentsRequestData.ReassignableTopic()
                            .setName(topic)
                            .setPartitions(
                                ofTopic.stream()
                                    .map(
                                        move ->
                                            new AlterPartitionReassignmentsRequestData
                                                    .ReassignablePartition()
                                                .setPartitionIndex(move.partition().partition())
                                                .setReplicas(order.apply(move)))
                                    .toList())));
    var response = (AlterPartitionReassignmentsResponseData) calls.any(request, TIMEOUT_MS);
    ClusterCalls.check("Reordering replicas", response.errorCode(), response.errorMessage());
    for (var topic : response.responses()) {
      for (var one : topic.partitions()) {
        ClusterCalls.check(
            "Reordering the replicas of " + topic.name() + "-" + one.partitionIndex(),
            one.errorCode(),
            one.errorMessage());
      }
    }
  }

  /**
   * Requests the elections, and returns the errors of the rejected ones. An election continues
   * after a timeout.
   */
  Map<TopicPartition, String> elect(List<Move> moves) throws IOException {
    var request = new ElectLeadersRequestData().setTimeoutMs(TIMEOUT_MS);
    if (moves.get(0).isUnclean()) {
      request.setElectionType(ElectionType.UNCLEAN.value);
      ElectionTargetField.put(request, moves.get(0).to());
    }
    byTopic(moves)
        .forEach(
            (topic, ofTopic) ->
                request
                    .topicPartitions()
                    .add(
                        new ElectLeadersRequestData.TopicPartitions()
                            .setTopic(topic)
                            .setPartitions(
                                ofTopic.stream()
                                    .map(move -> move.partition().partition())
                                    .toList())));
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

  private static Map<String, List<Move>> byTopic(List<Move> moves) {
    return moves.stream().collect(Collectors.groupingBy(move -> move.partition().topic()));
  }
}
