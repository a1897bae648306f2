package dev.tidemark.membership;

import dev.tidemark.env.Timers;
import dev.tidemark.replica.FollowerStep;
import dev.tidemark.replica.PartitionFollower;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;

/**
 * Decides when the followers of quorum commit topics leave the old leader epoch in a planned
 * handover. Followers of other topics stay in the old epoch until the next leader is elected. These
 * cannot, because a quorum election first needs reports of their final logs. Owned by the data
 * shard.
 */
final class HandoverFollowers {
  private static final long CHECK_INTERVAL_MS = 5;

  private final Timers timers;
  private final long timeoutMs;
  private final IntPredicate isUnfenced;
  private final Runnable sendHeartbeat;
  private final Map<Following, Deferred> fetching = new LinkedHashMap<>();
  private long elapsedMs;

  private record Following(PartitionFollower follower, int leaderEpoch) {}

  private record Deferred(long deadlineMs, Runnable applyRole) {}

  HandoverFollowers(
      Timers timers, long timeoutMs, IntPredicate isUnfenced, Runnable sendHeartbeat) {
    this.timers = timers;
    this.timeoutMs = timeoutMs;
    this.isUnfenced = isUnfenced;
    this.sendHeartbeat = sendHeartbeat;
  }

  /** Runs {@code applyRole} once the old leader has resigned or is fenced, or after the timeout. */
  void add(PartitionFollower follower, Runnable applyRole) {
    if (fetching.isEmpty()) {
      timers.schedule(CHECK_INTERVAL_MS, this::check);
    }
    fetching.putIfAbsent(
        new Following(follower, follower.leaderEpoch()),
        new Deferred(elapsedMs + timeoutMs, applyRole));
  }

  private void check() {
    elapsedMs += CHECK_INTERVAL_MS;
    fetching
        .keySet()
        .removeIf(one -> one.follower.isStopped() || one.follower.leaderEpoch() != one.leaderEpoch);
    List<Runnable> due = new ArrayList<>();
    fetching.forEach((one, deferred) -> {
      if (hasLostLeader(one.follower) || elapsedMs >= deferred.deadlineMs) {
        due.add(deferred.applyRole);
      }
    });
    if (!fetching.isEmpty()) {
      timers.schedule(CHECK_INTERVAL_MS, this::check);
    }
    if (!due.isEmpty()) {
      due.forEach(Runnable::run);
      sendHeartbeat.run();
    }
  }

  private boolean hasLostLeader(PartitionFollower follower) {
    return follower.step() == FollowerStep.AWAIT_METADATA || !isUnfenced.test(follower.leaderId());
  }
}
