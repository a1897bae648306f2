package dev.tidemark.repair.scrub;

import dev.tidemark.env.Timers;
import dev.tidemark.log.check.ReadBudget;

/** Throttles the scrubber's reads. No task runs after {@link #stop}. Owned by the data shard. */
final class ScrubThrottle {
  /**
   * The minimum number of bytes charged for each scan, so that scanning many small partitions is
   * throttled too.
   */
  private static final long MIN_BYTES = 64 << 10;

  private final Timers timers;
  private final ReadBudget reads;
  private boolean stopped;

  ScrubThrottle(Timers timers, ReadBudget reads) {
    this.timers = timers;
    this.reads = reads;
  }

  boolean isEnabled() {
    return reads.isEnabled() && !stopped;
  }

  void afterReading(long bytes, Runnable next) {
    afterMs(1 + reads.chargeReservedMs(Math.max(bytes, MIN_BYTES)), next);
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
