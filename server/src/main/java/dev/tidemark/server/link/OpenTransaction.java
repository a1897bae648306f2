package dev.tidemark.server.link;

import org.apache.kafka.common.TopicPartition;

/**
 * A transaction that is open in a mirror. Group offsets depend on it only if it has committed them
 * at the source, and its marker is late.
 */
record OpenTransaction(TopicPartition partition, long startOffset, Evidence evidence) {
  /** Kafka's default of {@code transaction.max.timeout.ms}, and time to abort. */
  static final long HANGING_MS = 16 * 60_000;

  /** What the source reveals. */
  enum Evidence {
    /** Its coordinator has not decided yet, or is aborting it. */
    UNCOMMITTED,
    /** Its coordinator has written all markers that it will write. */
    ENDED,
    /** Its coordinator is writing commit markers, or the source is in no state to write any. */
    MARKER_DUE,
    /**
     * Kafka before 3.0 lists no transactions, and later ones only those that the user may describe.
     */
    NONE
  }

  /** Which offsets wait for a transaction. */
  enum Verdict {
    /** None. */
    HARMLESS,
    /** None, and it will not end by itself (KIP-890). */
    HANGING,
    /** Those of the group that owns the topic. */
    DOUBTFUL,
    /** All. */
    AWAITED,
    /** All, and for too long. */
    OVERDUE
  }

  /**
   * Judges the transaction.
   *
   * @param observedMs for how long it is known to have been open at the source with this evidence
   * @param recordAgeMs by its last record's timestamp, which the producer may have chosen freely
   */
  Verdict verdict(long observedMs, long recordAgeMs) {
    boolean isStuck = observedMs >= MirrorStalls.STUCK_MS;
    return switch (evidence) {
      case UNCOMMITTED -> Verdict.HARMLESS;
      case ENDED -> isStuck ? Verdict.HANGING : Verdict.HARMLESS;
      case MARKER_DUE -> isStuck ? Verdict.OVERDUE : Verdict.AWAITED;
      case NONE -> {
        if (!isStuck) {
          yield Verdict.AWAITED;
        }
        yield Math.max(observedMs, recordAgeMs) >= HANGING_MS ? Verdict.HANGING : Verdict.DOUBTFUL;
      }
    };
  }
}
