package dev.tidemark.testkit.engine;

import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** Sends reassignment and ElectLeaders requests. */
final class ElectionCalls {
  private static final int TIMEOUT_MS = 10_000;

  private final ClusterCalls calls;

  ElectionCalls(ClusterCalls calls) {
    this.calls = calls;
  }

  /** Reorders the replicas; the first becomes the preferred leader. */
  void reorder(String topic, int partition, List<Integer> replicas) throws IOException {
    var request =
        new AlterPartitionReassignmentsRequestData()
            .setTimeoutMs(TIMEOUT_MS)
            .setTopics(
                List.of(
                    new ReassignableTopic()
                        .setName(topic)
                        .setPartitions(
                            List.of(
                                new ReassignablePartition()
                                    .setPartitionIndex(partition)
                                    .setReplicas(replicas)))));
    var response =
        (AlterPartitionReassignmentsResponseData)
            calls.send(ApiKeys.ALTER_PARTITION_REASSIGNMENTS, (short) 0, request);
    String failure =
        "the replicas of %s-%d cannot be set to %s".formatted(topic, partition, replicas);
    ClusterCalls.require(failure, response.errorCode(), response.errorMessage());
    for (var one : response.responses()) {
      for (var result : one.partitions()) {
        ClusterCalls.require(failure, result.errorCode(), result.errorMessage());
      }
    }
  }

  void elect(String topic, int partition, boolean unclean) throws IOException {
    ElectionType type = unclean ? ElectionType.UNCLEAN : ElectionType.PREFERRED;
    var topics = new ElectLeadersRequestData.TopicPartitionsCollection();
    topics.add(
        new ElectLeadersRequestData.TopicPartitions()
            .setTopic(topic)
            .setPartitions(List.of(partition)));
    var request =
        new ElectLeadersRequestData()
            .setElectionType(type.value)
            .setTopicPartitions(topics)
            .setTimeoutMs(TIMEOUT_MS);
    var response = (ElectLeadersResponseData) calls.send(ApiKeys.ELECT_LEADERS, (short) 2, request);
    String failure = "no leader could be elected for %s-%d".formatted(topic, partition);
    ClusterCalls.require(failure, response.errorCode(), null);
    for (var one : response.replicaElectionResults()) {
      for (var result : one.partitionResult()) {
        if (result.errorCode() != Errors.ELECTION_NOT_NEEDED.code()) {
          ClusterCalls.require(failure, result.errorCode(), result.errorMessage());
        }
      }
    }
  }
}
