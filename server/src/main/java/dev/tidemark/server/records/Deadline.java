package dev.tidemark.server.records;

import java.util.concurrent.TimeUnit;

/** The end of a wait, on the monotonic clock. */
record Deadline(long endNs) {
  static Deadline afterMs(long durationMs) {
    return new Deadline(System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(durationMs));
  }

  int remainingMs() {
    return (int) Math.max(0, TimeUnit.NANOSECONDS.toMillis(endNs - System.nanoTime()));
  }
}
