package dev.tidemark.cli.failover;

import dev.tidemark.protocol.AdminErrors;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.server.survey.ClusterCalls;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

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

    Map<String, String> configs = new HashMap<>(overrides);
    // A record that is not read is reported as lost, so retention, compaction and unclean elections
    // must not remove any.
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
    var request = AdminRequests.createTopic(name, List.of(replicas, replicas), configs);
    send("Creating the temporary topic", request.setTimeoutMs(TIMEOUT_MS));
  }

  void delete() throws IOException {
    var request = AdminRequests.deleteTopics(List.of(name), ApiKeys.DELETE_TOPICS.latestVersion());
    send("Deleting " + name, request.setTimeoutMs(TIMEOUT_MS));
  }

  private void send(String action, ApiMessage request) throws IOException {
    for (AdminErrors.Failure failure : AdminErrors.of(calls.any(request, TIMEOUT_MS))) {
      ClusterCalls.check(action, failure.error().code(), failure.message());
    }
  }
}
