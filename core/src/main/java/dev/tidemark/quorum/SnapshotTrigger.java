package dev.tidemark.quorum;

import dev.tidemark.env.Clock;

/**
 * Decides when a snapshot of the metadata log is due, by the bytes and the time since the last one.
 */
final class SnapshotTrigger {
  /**
   * The minimum interval between attempts, so that a failing disk is not retried on each commit.
   */
  private static final long BACKOFF_MS = 10_000;

  private static final long NEVER = -1;

  private final SnapshotConfig config;
  private final Clock clock;
  private long bytes;
  private long sinceMs = NEVER;
  private long nextTryMs = Long.MIN_VALUE;

  SnapshotTrigger(SnapshotConfig config, Clock clock) {
    this.config = config;
    this.clock = clock;
  }

  /** Counts a committed batch. */
  void add(long moreBytes, long appendTimeMs) {
    bytes += moreBytes;
    sinceMs = sinceMs == NEVER ? appendTimeMs : sinceMs;
  }

  boolean isDue() {
    if (clock.monotonicMs() < nextTryMs) {
      return false;
    }
    long intervalMs = config.maxIntervalMs();
    return bytes >= config.maxBytes()
        || (intervalMs > 0 && bytes > 0 && clock.wallMs() - sinceMs >= intervalMs);
  }

  void onAttempt() {
    nextTryMs = clock.monotonicMs() + BACKOFF_MS;
  }

  /** Resets the counters after a snapshot. */
  void onTaken() {
    bytes = 0;
    sinceMs = clock.wallMs();
  }
}
