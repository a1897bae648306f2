package dev.tidemark.sim.check;

import java.util.HashSet;
import java.util.Set;

/** How much of its source's committed log a mirror has committed. */
final class MirrorProgress {
  private final CommittedLog source;
  private final Violations violations;
  private long endOffset;
  private long mayDifferBelowOffset;
  private boolean hasMissedPurge;

  MirrorProgress(CommittedLog source, Violations violations) {
    this.source = source;
    this.violations = violations;
  }

  long endOffset() {
    return endOffset;
  }

  /**
   * Whether the source removed a tombstone or a transaction marker before the mirror copied it,
   * which it may do after {@code delete.retention.ms}.
   */
  boolean hasMissedPurge() {
    return hasMissedPurge;
  }

  /** Call until the mirror is promoted. */
  void beforePromotion() {
    mayDifferBelowOffset = source.compactionHorizon() > endOffset ? source.compactionHorizon() : 0;
  }

  /**
   * Whether the replicas may differ here for good reason: the promotion has lost records for which
   * the source had removed older ones, and two leaders may have copied before and after that.
   */
  boolean mayDifferAt(long offset) {
    return offset < mayDifferBelowOffset;
  }

  /** Applies a leader's high watermark; returns true if it commits further records. */
  boolean advance(ReplicaTracker leader, long highWatermark) {
    if (highWatermark > source.endOffset() && !source.hasLostRecords()) {
      violations.add(
          Invariant.MIRROR_PREFIX,
          "%s has committed up to %d, and its source up to %d"
              .formatted(leader.log.id(), highWatermark, source.endOffset()));
    }
    // A log that restarts at the source's start offset commits nothing by that.
    long startOffset = Math.max(endOffset, leader.log.logStartOffset());
    if (highWatermark <= startOffset) {
      return false;
    }
    hasMissedPurge |= source.isCompacted() && lacksPurged(leader, startOffset, highWatermark);
    endOffset = highWatermark;
    return true;
  }

  private boolean lacksPurged(ReplicaTracker leader, long startOffset, long highWatermark) {
    Set<Long> copied = new HashSet<>();
    leader.commits.read(
        startOffset,
        highWatermark,
        batch -> DecodedRecord.of(batch).forEach(one -> copied.add(one.offset())));
    for (CommittedBatch batch : source.between(startOffset, highWatermark)) {
      for (DecodedRecord record : batch.records()) {
        boolean cancelsOthers =
            batch.batch.isControlBatch() ? batch.span != null : record.value() == null;
        if (cancelsOthers && !copied.contains(record.offset()) && source.hasExpired(batch)) {
          return true;
        }
      }
    }
    return false;
  }
}
