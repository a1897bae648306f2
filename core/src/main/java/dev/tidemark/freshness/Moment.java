package dev.tidemark.freshness;

/**
 * An instant on one shard. Instants of different machines are never compared.
 *
 * @param sequence orders instants even if the clocks stand still
 */
public record Moment(long sequence, long monotonicNs, long wallMs) {
  private static final long NS_PER_MS = 1_000_000;

  /**
   * An upper bound of the time from this instant to {@code other}; 0 only if this instant is not
   * earlier. The bound holds even if the monotonic clock runs one ninth too slow (the same
   * tolerance as the lease), or stopped while the machine was suspended.
   */
  long ageMsAt(Moment other) {
    if (sequence >= other.sequence) {
      return 0;
    }
    long elapsedNs = other.monotonicNs - monotonicNs;
    long elapsedMs = (elapsedNs + elapsedNs / 8) / NS_PER_MS;
    return 1 + Math.max(elapsedMs, other.wallMs - wallMs);
  }
}
