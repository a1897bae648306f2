package dev.tidemark.node;

import dev.tidemark.log.common.LogId;
import dev.tidemark.repair.compare.ReplicaComparer;
import dev.tidemark.repair.scrub.SourceChecks;
import dev.tidemark.replica.PartitionFollower;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.ReplicaRepairs;
import dev.tidemark.replica.isr.FollowerProof;
import java.util.function.BooleanSupplier;

/** Connects a shard's replicas to the comparer and to the checks of other brokers' logs. */
record ShardRepairs(ReplicaComparer comparer, SourceChecks sources) implements ReplicaRepairs {
  @Override
  public void withdraw(LogId id, int leaderEpoch) {
    comparer.withdraw(id, leaderEpoch);
  }

  @Override
  public boolean isElectable(LogId id) {
    return comparer.isElectable(id);
  }

  @Override
  public boolean compareBeforeJoining(PartitionLeader leader, FollowerProof follower) {
    return comparer.compareBeforeJoining(leader, follower);
  }

  @Override
  public void checkSource(PartitionFollower follower, BooleanSupplier isWanted, Runnable onIntact) {
    sources.start(follower, isWanted, onIntact);
  }

  @Override
  public void onHigherStart(PartitionLeader leader, FollowerProof follower) {
    comparer.onHigherStart(leader, follower);
  }
}
