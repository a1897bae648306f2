package dev.tidemark.server.survey;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.requests.DescribeQuorumRequest;

/**
 * The quorum state and reassignments, from the active controller.
 *
 * @param laggingVoters the voters that have stopped fetching the metadata log
 * @param replacedVoters those of them whose node now runs with another log directory
 * @param reassignments the replicas being added, for each partition that is being reassigned
 */
public record ControllerReport(
    int activeId,
    List<Integer> voters,
    List<Integer> laggingVoters,
    List<Integer> replacedVoters,
    Map<TopicPartition, List<Integer>> reassignments) {
  private static final long MAX_VOTER_LAG_MS = 3_000;

  /** For a quorum in which no disk was replaced. */
  public ControllerReport(
      int activeId,
      List<Integer> voters,
      List<Integer> laggingVoters,
      Map<TopicPartition, List<Integer>> reassignments) {
    this(activeId, voters, laggingVoters, List.of(), reassignments);
  }

  static ControllerReport fetch(ClusterCalls calls, Node broker) throws IOException {
    var response =
        (DescribeQuorumResponseData)
            calls.call(
                broker,
                DescribeQuorumRequest.singletonRequest(Topic.CLUSTER_METADATA_TOPIC_PARTITION),
                ClusterCalls.TIMEOUT_MS);
    ClusterCalls.check("DescribeQuorum", response.errorCode(), response.errorMessage());
    var quorum = response.topics().get(0).partitions().get(0);
    ClusterCalls.check("DescribeQuorum", quorum.errorCode(), quorum.errorMessage());
    // The latest timestamp is the active controller's own, so it serves as the current time on that
    // clock.
    long nowMs =
        quorum.currentVoters().stream()
            .mapToLong(one -> one.lastCaughtUpTimestamp())
            .max()
            .orElse(0);
    return new ControllerReport(
        quorum.leaderId(),
        quorum.currentVoters().stream().map(one -> one.replicaId()).sorted().toList(),
        quorum.currentVoters().stream()
            .filter(one -> nowMs - one.lastCaughtUpTimestamp() > MAX_VOTER_LAG_MS)
            .map(one -> one.replicaId())
            .sorted()
            .toList(),
        quorum.currentVoters().stream()
            .filter(voter ->
                quorum.observers().stream()
                    .anyMatch(one ->
                        one.replicaId() == voter.replicaId()
                            && one.lastFetchTimestamp() > voter.lastFetchTimestamp()))
            .map(one -> one.replicaId())
            .toList(),
        reassignments(calls, broker));
  }

  private static Map<TopicPartition, List<Integer>> reassignments(ClusterCalls calls, Node broker)
      throws IOException {
    var response =
        (ListPartitionReassignmentsResponseData)
            calls.call(
                broker, new ListPartitionReassignmentsRequestData(), ClusterCalls.TIMEOUT_MS);
    ClusterCalls.check("ListPartitionReassignments", response.errorCode(), response.errorMessage());
    Map<TopicPartition, List<Integer>> adding = new HashMap<>();
    for (var topic : response.topics()) {
      topic
          .partitions()
          .forEach(one ->
              adding.put(
                  new TopicPartition(topic.name(), one.partitionIndex()), one.addingReplicas()));
    }
    return adding;
  }
}
