package dev.tidemark.quorum;

import dev.tidemark.env.Clock;

/** Decides when a snapshot of the metadata log is due, by the bytes and the time since the last one. */
final class SnapshotDue {
  /** The minimum interval between attempts, so that a failing disk is not retried on each commit. */
  private static final long PAUSE_MS = 10_000;

  private static final long NEVER = -1;

  private final SnapshotSettings settings;
  private final Clock clock;
  private long bytes;
  private long sinceMs = NEVER;
  private long nextTryMs = Long.MIN_VALUE;

  SnapshotDue(SnapshotSettings settings, Clock clock) {
    this.settings = settings;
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
    long intervalMs = settings.maxIntervalMs();
    return bytes >= settings.maxBytes()
        || (intervalMs > 0 && bytes > 0 && clock.wallMs() - sinceMs >= intervalMs);
  }

  void onTry() {
    nextTryMs = clock.monotonicMs() + PAUSE_MS;
  }

  /** Resets the counters after a snapshot. */
  void onTaken() {
    bytes = 0;
    sinceMs = clock.wallMs();
  }
}
