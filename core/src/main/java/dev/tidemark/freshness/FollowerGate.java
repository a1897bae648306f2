package dev.tidemark.freshness;

import dev.tidemark.log.common.LogId;
import dev.tidemark.replica.PartitionFollower;

/**
 * A follower's read gate. It gets read points from the leader, and has reached a point once its own
 * high watermark has caught up with it.
 */
final class FollowerGate extends ReadGate {
  /**
   * How many consecutive Fetch requests may be rejected as too stale before the leader is told. The
   * first may be rejected just because no read point had been requested yet.
   */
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
      forgetPoints(); // the log may no longer have the records of the points that it had reached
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
        // The next request then again asks the leader for a Fetch response.
        points(round).onRequestFailed();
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
   * Whether this follower keeps missing the staleness bound, so that the leader should stop sending
   * consumers here. Resets the count of misses if so.
   */
  boolean takeMissesBound() {
    boolean misses = missesInARow > TOLERATED_MISSES;
    if (misses) {
      missesInARow = 0;
    }
    return misses;
  }
}
