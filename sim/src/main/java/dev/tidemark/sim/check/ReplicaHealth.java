package dev.tidemark.sim.check;

import dev.tidemark.node.NodeInsight;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.virtual.SimShard;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a fault or a change concerns a partition's own replicas. Controllers, control
 * shards, other brokers and other partitions do not count. Poll it.
 */
public final class ReplicaHealth {
  /** A background task that began on a slow disk can take several of its syncs longer. */
  private static final long STORAGE_AFTERMATH_MS = 2_000;

  /** Two equal values mean that nothing has restarted, moved or reset the replicas in between. */
  public record Condition(
      TopicPartition partition,
      int leader,
      int partitionEpoch,
      List<PartitionReplica> roles,
      int interferences) {
    /** What the leader knows of its followers now. */
    public String describeLeader() {
      return roles.stream()
          .filter(PartitionLeader.class::isInstance)
          .map(PartitionLeader.class::cast)
          .map(role ->
              "ISR %s, high watermark %d, log end %d, followers %s"
                  .formatted(
                      role.inSyncReplicas(),
                      role.highWatermark(),
                      role.log().logEndOffset(),
                      role.followerProofs().stream()
                          .map(one ->
                              one.brokerId() + " at " + role.followerEndOffset(one.brokerId()))
                          .toList()))
          .findFirst()
          .orElseThrow();
    }
  }

  private final SimulatedCluster cluster;
  private final Supplier<MetadataImage> committed;
  private final Predicate<ClusterNode> needsLease;
  private final Map<Integer, Integer> seenImpairments = new HashMap<>();
  private final Map<Integer, Long> impairedUntilMs = new HashMap<>();

  /** {@code needsLease} names the brokers that may stop serving with their lease. */
  public ReplicaHealth(
      SimulatedCluster cluster,
      Supplier<MetadataImage> committed,
      Predicate<ClusterNode> needsLease) {
    this.cluster = cluster;
    this.committed = committed;
    this.needsLease = needsLease;
  }

  /**
   * The conditions of partitions that a client needs together, in topics without unclean elections.
   * Empty unless all are healthy and their leaders are connected.
   */
  public List<Condition> of(List<TopicPartition> partitions) {
    pollStorage();
    List<Integer> leaders = partitions.stream().map(this::leaderOf).toList();
    if (leaders.stream().anyMatch(id -> id < 0)) {
      return List.of();
    }
    List<Condition> all = new ArrayList<>();
    for (TopicPartition partition : partitions) {
      Condition one = conditionOf(partition, leaders);
      if (one == null) {
        return List.of();
      }
      all.add(one);
    }
    return Collections.unmodifiableList(all);
  }

  /** Whether another partition of the same topic is unhealthy. */
  public boolean hasUnhealthySibling(TopicPartition own) {
    return IntStream.range(0, partitionCount(own.topic()))
        .filter(index -> index != own.partition())
        .anyMatch(index -> conditionOf(new TopicPartition(own.topic(), index), List.of()) == null);
  }

  private void pollStorage() {
    for (ClusterNode node : cluster.brokers()) {
      int count = node.machine().storageImpairments();
      if (node.machine().hasImpairedStorage()
          || count != seenImpairments.getOrDefault(node.id(), 0)) {
        seenImpairments.put(node.id(), count);
        impairedUntilMs.put(node.id(), cluster.violations.nowMs() + STORAGE_AFTERMATH_MS);
      }
    }
  }

  /** {@code peers} are further brokers that the leader must reach. */
  private @Nullable Condition conditionOf(TopicPartition partition, List<Integer> peers) {
    PartitionRegistration state = stateOf(partition);
    if (state == null
        || !state.hasLeader()
        || !(healthyRole(state.leader, partition) instanceof PartitionLeader leader)
        || leader.partitionEpoch() != state.partitionEpoch
        || leader.isUnderMinIsr()
        || (!holdsLease(state.leader)
            && (state.isr.length == 1 || needsLease.test(cluster.node(state.leader))))) {
      return null;
    }
    Set<Integer> members = new TreeSet<>(leader.inSyncReplicas());
    members.addAll(leader.proposedInSyncReplicas());
    return conditionOf(partition, state, members, peers);
  }

  private @Nullable Condition conditionOf(
      TopicPartition partition,
      PartitionRegistration state,
      Set<Integer> members,
      List<Integer> peers) {
    List<PartitionReplica> roles = new ArrayList<>();
    for (int id : members) {
      PartitionReplica role = healthyRole(id, partition);
      if (role == null || role.leaderEpoch() != state.leaderEpoch) {
        return null;
      }
      roles.add(role);
    }
    Set<Integer> linked = new TreeSet<>(members);
    linked.addAll(peers);
    String leader = cluster.node(state.leader).host();
    int interferences = 0;
    for (int id : linked) {
      String host = cluster.node(id).host();
      if (cluster.network.isImpaired(leader, host) || cluster.network.isImpaired(host, leader)) {
        return null;
      }
      interferences += cluster.network.interferences(leader, host);
    }
    return new Condition(partition, state.leader, state.partitionEpoch, roles, interferences);
  }

  private @Nullable PartitionReplica healthyRole(int nodeId, TopicPartition partition) {
    ClusterNode node = cluster.node(nodeId);
    NodeInsight process = node.insight();
    if (process == null
        || !node.isReady()
        || node.isShuttingDown()
        || node.machine().hasThrown()
        || node.wasDamaged(partition.toString())
        || node.dataShards().stream().anyMatch(SimShard::isSuspended)
        || cluster.violations.nowMs() < impairedUntilMs.getOrDefault(nodeId, 0L)) {
      return null;
    }
    PartitionReplica role = process.replica(partition.topic(), partition.partition());
    return role == null || role.isStopped() || node.machine().isDenied(role.log().dir().path())
        ? null
        : role;
  }

  private @Nullable PartitionRegistration stateOf(TopicPartition partition) {
    TopicImage known = committed.get().topics().getTopic(partition.topic());
    return known == null ? null : known.partitions().get(partition.partition());
  }

  private int partitionCount(String topic) {
    TopicImage known = committed.get().topics().getTopic(topic);
    return known == null ? 0 : known.partitions().size();
  }

  /** The partition of a coordinator's topic that stores a key; the first until the topic exists. */
  public TopicPartition partitionFor(String topic, String key) {
    return new TopicPartition(
        topic, Utils.abs(key.hashCode()) % Math.max(1, partitionCount(topic)));
  }

  /** The id of an existing topic. */
  public Uuid idOf(String topic) {
    return committed.get().topics().getTopic(topic).id();
  }

  /** The leader of a partition, healthy or not; negative if there is none. */
  public int leaderOf(TopicPartition partition) {
    PartitionRegistration state = stateOf(partition);
    return state == null ? -1 : state.leader;
  }

  public boolean holdsLease(int nodeId) {
    NodeInsight process = cluster.node(nodeId).insight();
    return process != null && process.mayServe();
  }
}
