package dev.tidemark.partition.hosting;

import dev.tidemark.log.LogOpenOptions;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogId;
import dev.tidemark.membership.PlannedHandovers;
import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metadata.TopicConfigs;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.replica.ReplicaContext;
import dev.tidemark.replica.RoleListener;
import dev.tidemark.replica.isr.CommittedPartition;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.jspecify.annotations.Nullable;

/**
 * Gives this broker's replicas the roles that the cluster metadata assigns. Owned by the data
 * shard.
 */
public final class ReplicaRoles {
  /** The leaderless state used for a partition that is no longer in the metadata. */
  private static final CommittedPartition GONE =
      new CommittedPartition(-1, -1, -1, List.of(), List.of());

  private final int nodeId;
  private final MetadataView view;
  private final TopicConfigs topicConfigs;
  private final RoleListener followers;
  private final List<Integer> onlyThisBroker;
  private @Nullable PlannedHandovers handovers;

  ReplicaRoles(int nodeId, MetadataView view, TopicConfigs topicConfigs, RoleListener followers) {
    this.nodeId = nodeId;
    this.view = view;
    this.topicConfigs = topicConfigs;
    this.followers = followers;
    this.onlyThisBroker = List.of(nodeId);
  }

  /** The partition's state in the metadata; null if it does not exist. */
  @Nullable PartitionRegistration state(LogId id) {
    return view.partition(id.topicId(), id.partition());
  }

  /** Whether the metadata assigns a replica to this broker. */
  boolean isAssigned(LogId id) {
    PartitionRegistration state = state(id);
    return state != null && isAssigned(state);
  }

  boolean isAssigned(PartitionRegistration state) {
    return Replicas.contains(state.replicas, nodeId);
  }

  /** The id of the log directory to which this broker's replica is assigned. */
  Uuid directory(PartitionRegistration state) {
    return state.directory(nodeId);
  }

  /** Whether the partition has more than one replica. */
  public boolean isReplicated(LogId id) {
    PartitionRegistration state = state(id);
    return state != null && state.replicas.length > 1;
  }

  /** The highest leader epoch that can have records. An epoch without a leader has none. */
  int lastLedEpoch(LogId id) {
    PartitionRegistration state = state(id);
    if (state == null) {
      return LogOpenOptions.ANY_EPOCH;
    }
    return state.hasLeader() ? state.leaderEpoch : state.leaderEpoch - 1;
  }

  /** Whether the metadata names this broker as the leader. */
  boolean isLed(LogId id) {
    PartitionRegistration state = state(id);
    return state != null && state.leader == nodeId;
  }

  /** Creates a replica for an opened log, in the role that the metadata assigns. */
  HostedReplica createReplica(PartitionLog log, long knownHighWatermark, ReplicaContext context) {
    HostedReplica replica = new HostedReplica(log, knownHighWatermark, context, followers);
    apply(replica);
    return replica;
  }

  /** Lets planned handovers delay role changes; a standalone node has none. */
  public void deferFor(PlannedHandovers planned) {
    handovers = planned;
  }

  /** Gives a replica the role that the metadata assigns, unless a planned handover delays that. */
  void apply(HostedReplica replica) {
    PartitionRegistration state = state(replica.log().id());
    if (handovers == null
        || state == null
        || !handovers.defers(replica, state, () -> applyNow(replica))) {
      applyNow(replica);
    }
  }

  private void applyNow(HostedReplica replica) {
    LogId id = replica.log().id();
    PartitionRegistration state = state(id);
    int minIsr = topicConfigs.of(view.image(), id.topic()).minInsyncReplicas();
    PartitionReplica _ = replica.apply(state == null ? GONE : committed(id, state), minIsr);
  }

  CommitConfig commitConfig(LogId id) {
    return CommitConfig.of(view.image(), id.topic());
  }

  private CommittedPartition committed(LogId id, PartitionRegistration state) {
    CommitConfig commit = commitConfig(id);
    List<Integer> replicas = list(state.replicas);
    List<Integer> isr =
        Arrays.equals(state.isr, state.replicas) ? replicas : list(state.isr); // the common case
    // Adding replicas do not count toward the cap. A 0.1.0 controller does count them, and so may
    // keep an ELR. The cap then exceeds the ISR size, so that the high watermark cannot pass the
    // ELR's logs.
    int minIsrCap =
        Math.max(
            replicas.size() - state.addingReplicas.length,
            state.elr.length > 0 ? isr.size() + 1 : 1);
    return new CommittedPartition(
        state.leader,
        state.leaderEpoch,
        state.partitionEpoch,
        replicas,
        isr,
        state.elr.length == 0 ? List.of() : list(state.elr),
        minIsrCap,
        commit.isQuorum() ? new CommittedPartition.Quorum(commit.slack(), commit.draining()) : null,
        LinkConfig.ofTopic(view.image(), id.topic()));
  }

  /** Shares one list among the many partitions that have no other replica. */
  private List<Integer> list(int[] brokers) {
    return brokers.length == 1 && brokers[0] == nodeId ? onlyThisBroker : Replicas.toList(brokers);
  }

  /** Whether this broker is in ISR or ELR. */
  boolean isElectable(PartitionRegistration state) {
    return Replicas.contains(state.isr, nodeId) || Replicas.contains(state.elr, nodeId);
  }
}
