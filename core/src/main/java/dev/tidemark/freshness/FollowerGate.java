package dev.tidemark.freshness;

import dev.tidemark.log.LogId;
import dev.tidemark.replica.PartitionFollower;

/** A follower's read gate. It gets read points from the leader, and reaches them by replicating. */
final class FollowerGate extends ReadGate {
  /** The first Fetch request may be rejected just because no point was requested before it. */
  private static final int TOLERATED_MISSES = 1;

  private final PartitionFollower follower;
  private long missesInARow;
  private int generation;

  FollowerGate(ReadGates gates, PartitionFollower follower) {
    super(gates, follower);
    this.follower = follower;
    this.generation = follower.marks().generation();
  }

  LogId id() {
    return follower.log().id();
  }

  boolean matchesLeader() {
    return follower.matchesLeader();
  }

  @Override
  void update() {
    if (generation != follower.marks().generation() || follower.marks().differs()) {
      generation = follower.marks().generation();
      forgetPoints(); // the log may no longer hold what it had reached
    }
    // After an unclean election, the high watermark here may cover records that the leader lacks.
    if (follower.matchesLeader()) {
      points(false).reach(follower.highWatermark());
      points(true).reach(follower.highWatermark());
    }
  }

  @Override
  void request(boolean round) {
    if (follower.leaderId() >= 0) {
      gates.fetcher(follower.leaderId(), round).add(this);
    }
  }

  void onPoint(boolean round, Moment requested, long highWatermark) {
    if (isCurrent()) {
      points(round).add(requested, highWatermark);
      follower.onLeaderHighWatermark(highWatermark);
      update();
      if (matchesLeader()) {
        wakeReads();
      } else {
        points(round).onRequestFailed(); // the next request solicits a Fetch response again
      }
    }
  }

  @Override
  public void onFetch(boolean served) {
    missesInARow = served ? 0 : missesInARow + 1;
    if (missesInARow > TOLERATED_MISSES) {
      request(false); // the request reports the misses to the leader
    }
  }

  /**
   * Whether the leader should stop sending consumers here, where they would make no progress.
   * Resets the count if so.
   */
  boolean takeMissesBound() {
    boolean misses = missesInARow > TOLERATED_MISSES;
    if (misses) {
      missesInARow = 0;
    }
    return misses;
  }
}
