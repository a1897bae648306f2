package dev.tidemark.freshness;

import org.jspecify.annotations.Nullable;

/**
 * The read points of one replica in one leader epoch, either all proven by the lease or all by
 * confirmation rounds. A read point is a high watermark of the leader. It covers everything that
 * was committed before it was <i>requested</i>, however late it arrives.
 */
final class ReadPoints {
  private record Point(Moment requested, long highWatermark) {}

  private @Nullable Moment reached;
  // The oldest and the newest point that the replica has not reached yet. If only the newest were
  // kept, a follower that is always one fetch behind would never reach any point.
  private @Nullable Point oldestAhead;
  private @Nullable Point newestAhead;
  private @Nullable Moment lastRequest;

  void onRequested(Moment now) {
    lastRequest = now;
  }

  void onRequestFailed() {
    lastRequest = null;
  }

  /** Whether a recent enough point has arrived or is in flight. */
  boolean isRequested(Moment arrival, long maxStalenessMs) {
    return lastRequest != null && lastRequest.ageMsAt(arrival) <= maxStalenessMs;
  }

  /** Points must be added in the order of their requests. */
  void add(Moment requested, long highWatermark) {
    newestAhead = new Point(requested, highWatermark);
    // The high watermark of a mirror's source can fall, and may never be as high again.
    if (oldestAhead == null || highWatermark < oldestAhead.highWatermark()) {
      oldestAhead = newestAhead;
    }
  }

  /** The replica holds the leader's log up to {@code highWatermark}. */
  void reach(long highWatermark) {
    while (oldestAhead != null && oldestAhead.highWatermark() <= highWatermark) {
      reached = oldestAhead.requested();
      oldestAhead = newestAhead;
      newestAhead = null;
    }
  }

  /** The age of the newest point reached, or -1 if there is none. */
  long stalenessMs(Moment arrival) {
    return reached == null ? -1 : reached.ageMsAt(arrival);
  }
}
