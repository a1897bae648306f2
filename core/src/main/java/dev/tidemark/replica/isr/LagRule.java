package dev.tidemark.replica.isr;

/**
 * How far a replica may lag and still count as in sync.
 *
 * @param timeMaxMs {@code replica.lag.time.max.ms}: the maximum time since it was last caught up
 * @param offsetsMax {@code tidemark.replica.lag.max.offsets}; {@code Long.MAX_VALUE} disables it
 */
public record LagRule(long timeMaxMs, long offsetsMax) {
  private static final LagRule DEFAULTS = new LagRule(30_000, Long.MAX_VALUE);

  public static LagRule defaults() {
    return DEFAULTS;
  }
}
