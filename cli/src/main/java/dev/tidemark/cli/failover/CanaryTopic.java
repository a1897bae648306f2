package dev.tidemark.cli.failover;

import dev.tidemark.cli.survey.ClusterCalls;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;

/** A temporary topic with one partition per acks value, both on the same replicas. */
record CanaryTopic(ClusterCalls calls, String name) {
  private static final int TIMEOUT_MS = 15_000;

  /** The name is new each time, so that a rehearsal can never delete a user's topic. */
  CanaryTopic(ClusterCalls calls) {
    this(calls, "tidemark-canary-" + Long.toHexString(Uuid.randomUuid().getLeastSignificantBits()));
  }

  List<TopicPartition> partitions() {
    return List.of(new TopicPartition(name, 0), new TopicPartition(name, 1));
  }

  void create(List<Integer> replicas, Map<String, String> overrides) throws IOException {
    var topic =
        new CreateTopicsRequestData.CreatableTopic()
            .setName(name)
            .setNumPartitions(-1)
            .setReplicationFactor((short) -1);
    partitions()
        .forEach(
            one ->
                topic
                    .assignments()
                    .add(
                        new CreateTopicsRequestData.CreatableReplicaAssignment()
                            .setPartitionIndex(one.partition())
                            .setBrokerIds(replicas)));
    Map<String, String> configs = new HashMap<>(overrides);
    // Loss is counted by what was read, so nothing may remove a record before or after that.
    configs.putAll(
        Map.of(
            "cleanup.policy",
            "delete",
            "retention.ms",
            "86400000",
            "retention.bytes",
            "-1",
            "unclean.leader.election.enable",
            "false"));
    configs.forEach(
        (key, value) ->
            topic
                .configs()
                .add(
                    new CreateTopicsRequestData.CreatableTopicConfig()
                        .setName(key)
                        .setValue(value)));
    var request = new CreateTopicsRequestData().setTimeoutMs(TIMEOUT_MS);
    request.topics().add(topic);
    var result = ((CreateTopicsResponseData) calls.any(request, TIMEOUT_MS)).topics().find(name);
    ClusterCalls.check("Creating the canary topic", result.errorCode(), result.errorMessage());
  }

  void delete() throws IOException {
    var request =
        new DeleteTopicsRequestData()
            .setTimeoutMs(TIMEOUT_MS)
            .setTopics(List.of(new DeleteTopicsRequestData.DeleteTopicState().setName(name)));
    var result =
        ((DeleteTopicsResponseData) calls.any(request, TIMEOUT_MS)).responses().iterator().next();
    ClusterCalls.check("Deleting " + name, result.errorCode(), result.errorMessage());
  }
}
