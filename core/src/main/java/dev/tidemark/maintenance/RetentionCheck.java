package dev.tidemark.maintenance;

import dev.tidemark.log.LogRetention;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.maintenance.OverdueRemoval.Obstacle;
import dev.tidemark.partition.Partitions;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.replica.ReplicaRetention;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** One periodic application of retention to a shard's replicas, which reports what it leaves. */
final class RetentionCheck {
  private final Partitions partitions;
  private final OverdueRemovals overdue;
  private boolean isDiskFull; // known only without the lease

  RetentionCheck(Partitions partitions, OverdueRemovals overdue) {
    this.partitions = partitions;
    this.overdue = overdue;
    if (!partitions.mayServe()) {
      partitions.visitReplicas(replica -> isDiskFull |= replica.log().status().isOutOfSpace());
    }
  }

  void visit(PartitionReplica replica) {
    if (replica.isStopped()) {
      return;
    }
    // A deposed leader may have outdated configs. But on full disks neither a controller nor a
    // follower can confirm a leader.
    boolean mayExpire =
        replica instanceof PartitionLeader leader
            && (isDiskFull || partitions.proofs().mayServe(leader));
    ReplicaRetention.apply(replica, mayExpire);
    PartitionLog log = replica.log();
    if (log.rolls().isRolling()) {
      log.rolls().afterRoll(() -> visit(replica));
    } else {
      overdue.onRetention(log, obstacleOf(replica, mayExpire));
    }
  }

  /** Null if nothing is due. */
  private static @Nullable Obstacle obstacleOf(PartitionReplica replica, boolean mayExpire) {
    LogRetention retention = replica.log().retention();
    boolean leads = replica instanceof PartitionLeader;
    try {
      return switch (retention.due(leads)) {
        case NO -> null;
        case BY_CLUSTER_CLOCK -> Obstacle.SLOW_CLOCK;
        case BUT_FOR_TIMESTAMP -> Obstacle.FUTURE_TIMESTAMP;
        case YES -> {
          if (leads && !mayExpire) {
            yield Obstacle.UNCONFIRMED_LEADER;
          }
          yield retention.oldestEndsAbove(replica.highWatermark())
              ? Obstacle.UNCOMMITTED
              : Obstacle.FAILURE;
        }
      };
    } catch (IOException e) {
      replica.log().status().failureLog().warn("Checking retention", e);
      return Obstacle.FAILURE;
    }
  }
}
