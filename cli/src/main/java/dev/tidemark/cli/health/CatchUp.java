package dev.tidemark.cli.health;

import org.jspecify.annotations.Nullable;

/**
 * How long a follower needs for a backlog while writes continue. Component names are JSON fields.
 *
 * @param broker null for given rates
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
  /** The backlog shrinks by the difference of the rates. */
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
