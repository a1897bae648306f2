package dev.tidemark.repair.scrub;

import dev.tidemark.env.Timers;

/** Throttles the scrubber's reads. No task runs after {@link #stop}. Owned by the data shard. */
final class ScrubThrottle {
  /**
   * The minimum number of bytes charged for each scan, so that scanning many small partitions is
   * throttled too.
   */
  private static final long MIN_BYTES = 64 << 10;

  private final Timers timers;
  private final long bytesPerSecond;
  private boolean stopped;

  ScrubThrottle(Timers timers, long bytesPerSecond) {
    this.timers = timers;
    this.bytesPerSecond = bytesPerSecond;
  }

  boolean isEnabled() {
    return bytesPerSecond > 0 && !stopped;
  }

  void afterReading(long bytes, Runnable next) {
    afterMs(1 + Math.max(bytes, MIN_BYTES) * 1000 / bytesPerSecond, next);
  }

  void afterMs(long delayMs, Runnable next) {
    if (isEnabled()) {
      timers.schedule(
          delayMs,
          () -> {
            if (!stopped) {
              next.run();
            }
          });
    }
  }

  void stop() {
    stopped = true;
  }
}
