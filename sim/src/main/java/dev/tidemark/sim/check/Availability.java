package dev.tidemark.sim.check;

import dev.tidemark.node.NodeInsight;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.sim.SimulatedCluster;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.PartitionRegistration;

/** Judges whether a topic works around a broker that does not return. */
public final class Availability {
  private final SimulatedCluster cluster;
  private final ClusterChecks checks;
  private final String topic;
  private final List<Integer> suspects;

  /** By partition, the offset that the high watermark has to reach. */
  private final Map<Integer, Long> targets = new HashMap<>();

  /** The cluster may have to do without one of {@code suspects}. */
  public Availability(
      SimulatedCluster cluster, ClusterChecks checks, String topic, List<Integer> suspects) {
    this.cluster = cluster;
    this.checks = checks;
    this.topic = topic;
    this.suspects = suspects;
  }

  /** Partitions without a serving leader, or that commit nothing though enough replicas remain. */
  public List<String> unavailable() {
    MetadataImage image = checks.image();
    int minIsr =
        Integer.parseInt(
            image
                .configs()
                .configMapForResource(new ConfigResource(ConfigResource.Type.TOPIC, topic))
                .getOrDefault(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, "2"));
    return new TreeMap<>(image.topics().getTopic(topic).partitions())
        .entrySet().stream()
            .filter(one -> !isAvailable(one.getKey(), one.getValue(), minIsr))
            .map(one -> topic + "-" + one.getKey() + " " + one.getValue())
            .toList();
  }

  private boolean isAvailable(int partition, PartitionRegistration state, int minIsr) {
    NodeInsight node = state.hasLeader() ? cluster.node(state.leader).insight() : null;
    if (node == null
        || !node.mayServe()
        || !(node.replica(topic, partition) instanceof PartitionLeader leader)) {
      return false;
    }
    if (Arrays.stream(state.replicas).anyMatch(suspects::contains)
        && state.replicas.length <= minIsr) {
      return true;
    }
    long target = targets.merge(partition, leader.log().logEndOffset(), Math::min);
    return !leader.isBelowMinimum() && leader.highWatermark() >= target;
  }
}
