package dev.tidemark.sim.load;

import dev.tidemark.node.NodeInsight;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.virtual.SeededRandomness;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * An admin client that changes a topic while other clients use it. It ignores the responses, since
 * the model follows whatever takes effect.
 */
public final class TopicChanges {
  private static final int MAX_PAUSE_MS = 6_000;
  private static final int MAX_KEPT_OFFSETS = 60;
  private static final int REPLICAS = 3;
  private static final int PERCENT_TWO_REPLICAS = 40;

  public enum Change {
    REASSIGN,
    DELETE_RECORDS,
    CLEANUP_POLICY,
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
      case CLEANUP_POLICY -> setPolicy(client.pick(List.of("compact", "delete", "compact,delete")));
      case SYNCS -> setSyncs(randomness.chance(50));
    }
    scheduleNext();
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

  private void setPolicy(String policy) {
    send(
        client.anyNode(),
        AdminRequests.alterConfig(
            ConfigResource.Type.TOPIC, client.topic(), TopicConfig.CLEANUP_POLICY_CONFIG, policy));
  }

  private void setSyncs(boolean isOn) {
    send(
        client.anyNode(),
        AdminRequests.alterConfig(
            ConfigResource.Type.TOPIC,
            client.topic(),
            TopicConfig.FLUSH_MESSAGES_INTERVAL_CONFIG,
            isOn ? "1" : null));
  }

  private void send(int nodeId, ApiMessage request) {
    ApiKeys api = ApiKeys.forId(request.apiKey());
    client.sendOnly(nodeId, api, api.latestVersion(false), request);
  }
}
