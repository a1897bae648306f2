package dev.tidemark.client;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * A reading of the monotonic clock and the wall clock. Both are needed, because the monotonic clock
 * stops while the machine is suspended.
 */
record Moment(long monotonicNs, long wallMs) {
  static Moment now() {
    return new Moment(System.nanoTime(), System.currentTimeMillis());
  }

  /**
   * Returns an upper bound of the time since {@code earlier}; zero only if {@code earlier} is after
   * this moment.
   */
  Duration since(Moment earlier) {
    long elapsedNs = monotonicNs - earlier.monotonicNs;
    if (elapsedNs < 0) {
      return Duration.ZERO;
    }
    return Duration.ofNanos(
        Math.max(elapsedNs + 1, TimeUnit.MILLISECONDS.toNanos(wallMs - earlier.wallMs)));
  }
}
