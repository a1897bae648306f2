package dev.tidemark.freshness;

import dev.tidemark.replica.HighWatermarkListener;
import dev.tidemark.replica.PartitionReplica;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Decides whether a replica is fresh enough for a read, and obtains the read points needed to prove
 * it. A gate lasts for one role in one leader epoch, so read points from an earlier epoch are never
 * used.
 */
public abstract sealed class ReadGate implements HighWatermarkListener
    permits LeaderGate, FollowerGate {
  final ReadGates gates;
  final int leaderEpoch;
  private final PartitionReplica replica;
  private ReadPoints byLease = new ReadPoints();
  private ReadPoints byRound = new ReadPoints();
  private final Set<ReadWait> waiting = new LinkedHashSet<>();

  ReadGate(ReadGates gates, PartitionReplica replica) {
    this.gates = gates;
    this.replica = replica;
    this.leaderEpoch = replica.leaderEpoch();
  }

  /** Brings the points up to date with the replica. */
  abstract void update();

  /** Requests a new read point. */
  abstract void request(boolean round);

  /** Whether a read needs a confirmation round here, given whether it requested one. */
  boolean needsRound(boolean round) {
    return round;
  }

  /** Counts a Fetch request for a topic with a staleness bound. */
  public void onFetch(boolean served) {}

  /** An upper bound of the high watermark's staleness at a read's arrival; -1 if unknown. */
  public final long stalenessMs(Moment arrival, boolean round) {
    update();
    return points(needsRound(round)).stalenessMs(arrival);
  }

  /**
   * Whether the high watermark covers everything that was committed {@code maxStalenessMs} before
   * {@code arrival}. Also requests a new read point once the last request is older than half of
   * {@code maxStalenessMs}, so that a steady reader never waits.
   */
  public final boolean admits(Moment arrival, long maxStalenessMs, boolean round) {
    long stalenessMs = stalenessMs(arrival, round);
    if (!points(needsRound(round)).isRequested(arrival, maxStalenessMs / 2)) {
      request(needsRound(round));
    }
    return stalenessMs >= 0 && stalenessMs <= maxStalenessMs;
  }

  final ReadPoints points(boolean round) {
    return round ? byRound : byLease;
  }

  final void forgetPoints() {
    byLease = new ReadPoints();
    byRound = new ReadPoints();
  }

  final boolean isCurrent() {
    return !replica.isStopped() && replica.leaderEpoch() == leaderEpoch;
  }

  final void watch(ReadWait wait) {
    waiting.add(wait);
  }

  final void unwatch(ReadWait wait) {
    waiting.remove(wait);
  }

  final void wakeReads() {
    waiting.forEach(ReadWait::wake);
  }

  @Override
  public final boolean onHighWatermark(PartitionReplica changed) {
    wakeReads();
    if (!isCurrent()) {
      gates.remove(replica, this);
    }
    return isCurrent();
  }
}
