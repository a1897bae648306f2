package dev.tidemark.cli.health;

import org.jspecify.annotations.Nullable;

/**
 * How long a follower needs to replicate a backlog while writes continue. The component names are
 * JSON fields.
 *
 * @param broker null if the rates were given on the command line instead of measured
 * @param seconds null if the follower never catches up
 * @param basis where the apply rate comes from
 */
public record CatchUp(
    @Nullable Integer broker,
    double backlogBytes,
    double writeBytesPerSecond,
    double applyBytesPerSecond,
    @Nullable Double seconds,
    String basis) {
  /** Computes the catch-up time. The backlog shrinks at the apply rate minus the write rate. */
  public static CatchUp of(
      @Nullable Integer broker,
      double backlogBytes,
      double writeRate,
      double applyRate,
      String basis) {
    Double seconds = null;
    if (backlogBytes == 0) {
      seconds = 0.0;
    } else if (applyRate > writeRate) {
      seconds = backlogBytes / (applyRate - writeRate);
    }
    return new CatchUp(broker, backlogBytes, writeRate, applyRate, seconds, basis);
  }
}
