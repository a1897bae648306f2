package dev.tidemark.sim.check;

/** The largest difference so far between the errors of the brokers' wall clocks. */
final class ClockSpread {
  /** Covers the rounding of both clocks. */
  private static final long ROUNDING_MS = 2;

  /** A clock drifts by at most 0.1 %. */
  private static final long MS_PER_DRIFT_MS = 1_000;

  private long lowestErrorMs = Long.MAX_VALUE;
  private long highestErrorMs = Long.MIN_VALUE;
  private long driftMs;
  private long highestVoterErrorMs = Long.MIN_VALUE;

  /** A controller's clock matters only through the median, which a wrong clock gives way to. */
  void observeVoter(long wallMs, long trueMs) {
    highestVoterErrorMs = Math.max(highestVoterErrorMs, wallMs - trueMs);
  }

  /** Such a broker deletes by the median, which it extrapolates with its own drift. */
  void onBrokerFarAhead(long trueMs) {
    highestErrorMs = Math.max(highestErrorMs, highestVoterErrorMs);
    driftMs = trueMs / MS_PER_DRIFT_MS;
  }

  void observe(long wallMs, long trueMs) {
    lowestErrorMs = Math.min(lowestErrorMs, wallMs - trueMs);
    highestErrorMs = Math.max(highestErrorMs, wallMs - trueMs);
  }

  /** The most that an observed clock may show at this time. Call after {@link #observe}. */
  long latestWallMs(long trueMs) {
    return trueMs + highestErrorMs + driftMs + ROUNDING_MS;
  }

  /** By how much brokers may have overestimated a duration. Call after {@link #observe}. */
  long ms() {
    return highestErrorMs - lowestErrorMs + driftMs + ROUNDING_MS;
  }
}
