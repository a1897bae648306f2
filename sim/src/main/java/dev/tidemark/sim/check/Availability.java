package dev.tidemark.sim.check;

import dev.tidemark.node.NodeInsight;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.sim.SimulatedCluster;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;

/** Checks that every topic stays available when one broker is lost and does not return. */
public final class Availability {
  private final SimulatedCluster cluster;
  private final ClusterChecks checks;
  private final List<Integer> suspects;
  private final boolean isAfterOutage;

  /** By partition, the offset that the high watermark has to reach. */
  private final Map<TopicPartition, Long> targets = new HashMap<>();

  /**
   * {@code suspects} are the brokers affected by the fault, one of which the cluster may have to do
   * without.
   */
  public Availability(
      SimulatedCluster cluster,
      ClusterChecks checks,
      List<Integer> suspects,
      boolean isAfterOutage) {
    this.cluster = cluster;
    this.checks = checks;
    this.suspects = suspects;
    this.isAfterOutage = isAfterOutage;
  }

  /**
   * Returns the partitions that have no serving leader, or that cannot commit although enough
   * replicas remain.
   */
  public List<String> unavailable() {
    List<String> unavailable = new ArrayList<>();
    for (TopicImage topic : new TreeMap<>(checks.image().topics().topicsByName()).values()) {
      int minIsr =
          Integer.parseInt(
              checks
                  .image()
                  .configs()
                  .configMapForResource(new ConfigResource(ConfigResource.Type.TOPIC, topic.name()))
                  .getOrDefault(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, "2"));
      new TreeMap<>(topic.partitions())
          .forEach(
              (index, state) -> {
                TopicPartition partition = new TopicPartition(topic.name(), index);
                if (!isExcused(topic.name(), state) && !isAvailable(partition, state, minIsr)) {
                  unavailable.add(partition + " " + state);
                }
              });
    }
    return unavailable;
  }

  /**
   * Whether a partition is allowed to be offline. It is if all its replicas are suspects, or if it
   * never syncs and only a suspect may still have the complete log after an outage.
   */
  private boolean isExcused(String topic, PartitionRegistration state) {
    return Arrays.stream(state.replicas).allMatch(suspects::contains)
        || (topic.equals(ClusterChecks.UNSAFE_TOPIC)
            && state.isr.length == 0
            && Arrays.stream(state.elr).allMatch(id -> isAfterOutage && suspects.contains(id)));
  }

  private boolean isAvailable(TopicPartition partition, PartitionRegistration state, int minIsr) {
    NodeInsight node = state.hasLeader() ? cluster.node(state.leader).insight() : null;
    if (node == null
        || !node.mayServe()
        || !(node.replica(partition.topic(), partition.partition())
            instanceof PartitionLeader leader)) {
      return false;
    }
    if (Arrays.stream(state.replicas).anyMatch(suspects::contains)
        && state.replicas.length <= minIsr) {
      return true;
    }
    long target = targets.merge(partition, leader.log().logEndOffset(), Math::min);
    return !leader.isUnderMinIsr() && leader.highWatermark() >= target;
  }
}
