package dev.tidemark.cut;

import java.util.List;

/**
 * One step of a cut.
 *
 * @param cutId chosen at random by the backup
 * @param partitions those whose compaction horizon a finish asks for
 */
public record CutRequest(Step step, long cutId, List<CutRange> partitions) {
  /** The ordinals are sent, so a new step goes last. */
  public enum Step {
    /** From a backup: take a cut. */
    CUT,
    /** From a backup: it has read the cut's records, or has given up. */
    FINISH,
    /** Between brokers: would the broker accept a hold now? */
    PROBE,
    /** Between brokers: commit nothing more, and note the offsets. */
    HOLD,
    /** Between brokers: commit again, prove the leaderships, and report the offsets. */
    RELEASE,
    /** Between brokers: a broker's part of a finish. */
    RESUME;

    public boolean isFromBackup() {
      return this == CUT || this == FINISH;
    }
  }

  public static CutRequest of(Step step, long cutId) {
    return new CutRequest(step, cutId, List.of());
  }
}
