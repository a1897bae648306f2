package dev.tidemark.sim.load;

import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.node.NodeInsight;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.virtual.SeededRandomness;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * An admin client that changes a topic while other clients use it. It ignores the responses, since
 * the model follows whatever takes effect.
 */
public final class TopicChanges {
  private static final int MAX_PAUSE_MS = 4_000;
  private static final int MAX_CANCEL_MS = 500;
  private static final int MAX_REVERT_MS = 1_500;
  private static final int PERCENT_REVERTED = 35;
  private static final int MAX_KEPT_OFFSETS = 60;
  private static final int REPLICAS = 3;
  private static final int PERCENT_TWO_REPLICAS = 40;

  public enum Change {
    REASSIGN,
    CANCEL_REASSIGNMENT,
    DELETE_RECORDS,
    CLEANUP_POLICY,
    COMMIT_RULE,
    MIN_ISR,
    /** Sets {@code flush.messages} to 1, or returns it to the broker's value. */
    SYNCS
  }

  private final ClusterClient client;
  private final SeededRandomness randomness;
  private final List<Integer> partitions;
  private final List<Change> changes;
  private boolean isStopped;

  public TopicChanges(
      SimulatedCluster cluster, String topic, List<Integer> partitions, List<Change> changes) {
    this.client = new ClusterClient(cluster, "admin-" + topic, topic);
    this.randomness = client.randomness();
    this.partitions = partitions;
    this.changes = changes;
    client.expect(Set.of(Errors.POLICY_VIOLATION)); // DeleteRecords on a compacted topic
    scheduleNext();
  }

  public void stop() {
    isStopped = true;
  }

  private void scheduleNext() {
    client.after(1 + randomness.nextInt(MAX_PAUSE_MS), this::next);
  }

  private void next() {
    if (isStopped) {
      return;
    }
    switch (client.pick(changes)) {
      case REASSIGN -> reassign(client.pick(partitions));
      case DELETE_RECORDS -> deleteRecords(client.pick(partitions));
      case CANCEL_REASSIGNMENT -> reassignAndCancel(client.pick(partitions));
      case CLEANUP_POLICY -> changePolicy();
      case COMMIT_RULE -> alter(CommitConfig.SLACK, client.pick(List.of("0", "1")));
      case MIN_ISR ->
          alter(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, client.pick(List.of("2", "2", "3")));
      case SYNCS ->
          alter(TopicConfig.FLUSH_MESSAGES_INTERVAL_CONFIG, randomness.chance(50) ? "1" : null);
    }
    scheduleNext();
  }

  /** Some changes are reverted so soon that only a part of the replicas has compacted. */
  private void changePolicy() {
    String policy = client.pick(List.of("compact", "delete", "compact,delete"));
    alter(TopicConfig.CLEANUP_POLICY_CONFIG, policy);
    if (!policy.equals("delete") && randomness.chance(PERCENT_REVERTED)) {
      client.after(
          randomness.nextInt(MAX_REVERT_MS),
          () -> alter(TopicConfig.CLEANUP_POLICY_CONFIG, "delete"));
    }
  }

  private void reassign(int partition) {
    List<Integer> brokers = new ArrayList<>();
    client.nodes().forEach(node -> brokers.add(randomness.nextInt(brokers.size() + 1), node.id()));
    int count = randomness.chance(PERCENT_TWO_REPLICAS) ? REPLICAS - 1 : REPLICAS;
    var request = AdminRequests.reassign(client.topic(), partition, brokers.subList(0, count));
    send(client.anyNode(), request.setTimeoutMs(Requests.WAIT_MS));
  }

  private void deleteRecords(int partition) {
    for (ClusterNode node : client.nodes()) {
      NodeInsight insight = node.insight();
      PartitionReplica replica =
          insight == null ? null : insight.replica(client.topic(), partition);
      if (replica instanceof PartitionLeader) {
        long offset = Math.max(0, replica.highWatermark() - randomness.nextInt(MAX_KEPT_OFFSETS));
        send(node.id(), Requests.deleteBelow(client.topic(), partition, offset));
      }
    }
  }

  private void reassignAndCancel(int partition) {
    reassign(partition);
    var request =
        AdminRequests.reassign(client.topic(), partition, null).setTimeoutMs(Requests.WAIT_MS);
    client.after(randomness.nextInt(MAX_CANCEL_MS), () -> send(client.anyNode(), request));
  }

  private void alter(String key, @Nullable String value) {
    send(
        client.anyNode(),
        AdminRequests.alterConfig(ConfigResource.Type.TOPIC, client.topic(), key, value));
  }

  private void send(int nodeId, ApiMessage request) {
    ApiKeys api = ApiKeys.forId(request.apiKey());
    client.sendOnly(nodeId, api, api.latestVersion(false), request);
  }
}
