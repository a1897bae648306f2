package dev.tidemark.log.check;

import dev.tidemark.env.Clock;

/**
 * One data shard's share of the broker's read rate, from which the scrubber and all comparisons of
 * whole logs draw. Owned by that shard.
 */
public final class ReadBudget {
  private final Clock clock;
  private final long bytesPerSecond;
  private long spentUntilMs = Long.MIN_VALUE;

  public ReadBudget(Clock clock, long brokerBytesPerSecond, int shards) {
    this.clock = clock;
    this.bytesPerSecond =
        Math.max(Math.min(1, brokerBytesPerSecond), brokerBytesPerSecond / shards);
  }

  /**
   * Like {@link #chargeMs}, for the one reader that may use half of the rate however much the
   * others have read. They pause for its reads too, so the total stays within the rate.
   */
  public long chargeReservedMs(long bytes) {
    return Math.min(chargeMs(bytes), 2 * bytes * 1000 / bytesPerSecond);
  }

  public boolean isEnabled() {
    return bytesPerSecond > 0;
  }

  /** Charges a finished read, and returns the pause before that reader's next. Only if enabled. */
  public long chargeMs(long bytes) {
    long nowMs = clock.monotonicMs();
    spentUntilMs = Math.max(spentUntilMs, nowMs) + bytes * 1000 / bytesPerSecond;
    return spentUntilMs - nowMs;
  }
}
