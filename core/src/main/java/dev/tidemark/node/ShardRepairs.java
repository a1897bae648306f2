package dev.tidemark.node;

import dev.tidemark.env.Timers;
import dev.tidemark.log.common.LogId;
import dev.tidemark.logdir.CopySpace;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.logdir.WaitingCopy;
import dev.tidemark.partition.hosting.HostedLogs;
import dev.tidemark.repair.compare.ReplicaComparer;
import dev.tidemark.repair.scrub.SourceChecks;
import dev.tidemark.replica.PartitionFollower;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.replica.ReplicaRepairs;
import dev.tidemark.replica.isr.FollowerProof;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Connects a shard's replicas to the comparer and to the checks of other brokers' logs. */
record ShardRepairs(
    ReplicaComparer comparer, SourceChecks sources, Supplier<HostedLogs> logs, Timers timers)
    implements ReplicaRepairs {
  /** How long a waiting lost tail stays listed; longer than the pause between its attempts. */
  private static final long LISTED_MS = 20_000;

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

  @Override
  public void onLostTailWaits(LogId id, long neededBytes) {
    for (LogDirectory logDir : logs.get().onlineLogDirs()) {
      if (logDir.holds(id)) {
        CopySpace.Claim claim = logDir.copySpace().newClaim();
        timers.schedule(LISTED_MS, claim::release);
        claim.setWaiting(new WaitingCopy(id.topic(), id.partition(), neededBytes, true));
      }
    }
  }

  @Override
  public void onAppended(PartitionReplica replica) {
    comparer.onAppended(replica);
  }

  @Override
  public void onGrown(PartitionReplica replica) {
    comparer.onGrown(replica);
  }
}
