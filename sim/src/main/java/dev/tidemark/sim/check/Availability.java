package dev.tidemark.sim.check;

import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.node.NodeInsight;
import dev.tidemark.repair.compare.ReplicaDifference;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.fault.LastingFault;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.jspecify.annotations.Nullable;

/** Checks that every topic stays available while a lasting fault is in effect. */
public final class Availability {
  private final SimulatedCluster cluster;
  private final ClusterChecks checks;
  private final Map<Integer, Integer> earlierPowerLosses = new HashMap<>();

  /** By partition, the offset that the high watermark has to reach. */
  private final Map<TopicPartition, Long> targets = new HashMap<>();

  /** By partition and broker, the log end offsets when the fault started. */
  private final Map<TopicPartition, Map<Integer, Long>> earlierEnds = new HashMap<>();

  /** Call before the fault starts. */
  public Availability(SimulatedCluster cluster, ClusterChecks checks) {
    this.cluster = cluster;
    this.checks = checks;
    cluster.brokers().forEach(node -> earlierPowerLosses.put(node.id(), node.powerLosses()));
    for (TopicImage topic : checks.image().topics().topicsByName().values()) {
      topic
          .partitions()
          .forEach((index, state) -> noteEnds(new TopicPartition(topic.name(), index), state));
    }
  }

  private void noteEnds(TopicPartition partition, PartitionRegistration state) {
    Map<Integer, Long> ends = new TreeMap<>();
    for (int id : state.replicas) {
      PartitionReplica replica = replica(id, partition);
      if (replica != null) {
        ends.put(id, replica.log().logEndOffset());
      }
    }
    earlierEnds.put(partition, ends);
  }

  private @Nullable PartitionReplica replica(int nodeId, TopicPartition partition) {
    NodeInsight node = cluster.node(nodeId).insight();
    return node == null ? null : node.replica(partition.topic(), partition.partition());
  }

  /**
   * Returns the partitions that have no serving leader, or that cannot commit although enough
   * replicas remain.
   */
  public List<String> unavailable(LastingFault fault) {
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
          .forEach((index, state) -> {
            TopicPartition partition = new TopicPartition(topic.name(), index);
            if (!isExcused(partition, state, minIsr, fault)
                && !isAvailable(partition, state, minIsr, fault.suspects())) {
              unavailable.add(partition + " " + state);
            }
          });
    }
    return unavailable;
  }

  /**
   * Whether a partition is allowed to be offline. It is if the fault leaves it too few replicas, or
   * if a second fault has left too few complete logs outside the suspects to elect from. A suspect
   * that is alone in the ISR then cannot resign either.
   */
  private boolean isExcused(
      TopicPartition partition, PartitionRegistration state, int minIsr, LastingFault fault) {
    String topic = partition.topic();
    List<Integer> suspects = fault.suspects();
    int slack = CommitConfig.of(checks.image(), topic).slack();
    long affected = Arrays.stream(state.replicas).filter(suspects::contains).count();
    long remaining = state.replicas.length - affected;
    boolean toleratesLoss =
        remaining >= Math.max(minIsr, slack + 1) && (slack == 0 || affected <= slack);
    if (remaining == 0 || (fault.losesAll() && affected > 1 && !toleratesLoss)) {
      return true;
    }
    boolean isSuspectAlone = state.isr.length == 1 && suspects.equals(List.of(state.isr[0]));
    if (state.hasLeader() && !isSuspectAlone) {
      return false;
    }
    int[] members = IntStream.concat(Arrays.stream(state.isr), Arrays.stream(state.elr)).toArray();
    boolean neverSyncs = topic.equals(ClusterChecks.UNSAFE_TOPIC);
    boolean hasSecondFault =
        Arrays.stream(state.replicas)
            .filter(id -> !suspects.contains(id))
            .anyMatch(id -> (neverSyncs && hasLostPower(id)) || isForged(id, partition));
    long reachable = Arrays.stream(members).filter(id -> !suspects.contains(id)).count();
    return (neverSyncs && members.length == 0)
        || (reachable <= slack && (hasSecondFault || hadMissedPurge(partition, members, suspects)));
  }

  /**
   * Whether a replica has withdrawn because an earlier fault, such as a half-open connection, had
   * already kept it behind removed tombstones when this one started.
   */
  private boolean hadMissedPurge(TopicPartition partition, int[] members, List<Integer> suspects) {
    return earlierEnds.getOrDefault(partition, Map.of()).entrySet().stream()
        .filter(
            end -> !suspects.contains(end.getKey()) && !Replicas.contains(members, end.getKey()))
        .anyMatch(
            end -> Arrays.stream(members).anyMatch(id -> end.getValue() < purgedTo(id, partition)));
  }

  private long purgedTo(int nodeId, TopicPartition partition) {
    PartitionReplica replica = replica(nodeId, partition);
    try {
      return replica == null ? 0 : replica.marks().purgeMark().endOffset();
    } catch (IOException e) {
      return 0; // a fault has made the file unreadable, which excuses nothing
    }
  }

  private boolean hasLostPower(int nodeId) {
    return cluster.node(nodeId).powerLosses() > earlierPowerLosses.getOrDefault(nodeId, 0);
  }

  /** Whether a node's replica is known to differ, which only a forgery may cause. */
  private boolean isForged(int nodeId, TopicPartition partition) {
    PartitionReplica replica = replica(nodeId, partition);
    return replica != null && replica.marks().differs();
  }

  private boolean isAvailable(
      TopicPartition partition, PartitionRegistration state, int minIsr, List<Integer> suspects) {
    NodeInsight node = state.hasLeader() ? cluster.node(state.leader).insight() : null;
    if (node == null
        || !node.mayServe()
        || !(node.replica(partition.topic(), partition.partition())
            instanceof PartitionLeader leader)) {
      return false;
    }
    int usable = state.replicas.length;
    for (ReplicaDifference one : node.differences()) {
      // A forged replica is a second fault, and its repair needs the suspect's vote (decision
      // 0038).
      if (one.state() == ReplicaDifference.State.NO_MAJORITY
          && partition.equals(new TopicPartition(one.topic(), one.partition()))) {
        usable = state.replicas.length - 1;
      }
    }
    if (Arrays.stream(state.replicas).anyMatch(suspects::contains) && usable <= minIsr) {
      return true;
    }
    long target = targets.merge(partition, leader.log().logEndOffset(), Math::min);
    return !leader.isUnderMinIsr() && leader.highWatermark() >= target;
  }
}
