package dev.tidemark.sim.check;

/** The largest difference so far between the errors of the brokers' wall clocks. */
final class ClockSpread {
  /** Covers the rounding of both clocks. */
  private static final long ROUNDING_MS = 2;

  private long lowestErrorMs = Long.MAX_VALUE;
  private long highestErrorMs = Long.MIN_VALUE;

  void observe(long wallMs, long trueMs) {
    lowestErrorMs = Math.min(lowestErrorMs, wallMs - trueMs);
    highestErrorMs = Math.max(highestErrorMs, wallMs - trueMs);
  }

  /** By how much brokers may have overestimated a duration. Call after {@link #observe}. */
  long ms() {
    return highestErrorMs - lowestErrorMs + ROUNDING_MS;
  }
}
