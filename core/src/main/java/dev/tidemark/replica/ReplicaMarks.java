package dev.tidemark.replica;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.PurgeMark;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A replica's purge mark and comparison results. They persist across roles for as long as the log
 * is open. Owned by the replica's shard.
 */
public final class ReplicaMarks {
  private final PartitionLog log;
  private @Nullable PurgeMark purgeMark;
  private long verifiedOffset;
  private long lostStartOffset = Long.MAX_VALUE;
  private long differenceOffset = Long.MAX_VALUE;
  private long compactionHorizon;
  private int generation;
  private boolean isEmptied;

  /** The offsets that digests of this generation have spanned. */
  private long digestsStartOffset = Long.MAX_VALUE;

  private long digestsEndOffset;

  public ReplicaMarks(PartitionLog log) {
    this.log = log;
  }

  PartitionLog log() {
    return log;
  }

  /** The first call reads the mark's file, so use this only where the log is opened anyway. */
  public PurgeMark purgeMark() throws IOException {
    if (purgeMark == null) {
      purgeMark = PurgeMark.read(log.dir(), log.logEndOffset());
    }
    return purgeMark;
  }

  /** Applies a mark that has been written to its file. */
  public void setPurgeMark(PurgeMark written) {
    purgeMark = written;
  }

  /** The log has matched another replica's below this offset. */
  public long verifiedOffset() {
    return Math.max(verifiedOffset, expectedStartOffset());
  }

  /** The log start offset, or where the log should start if its first segments have vanished. */
  public long expectedStartOffset() {
    return Math.min(lostStartOffset, log.logStartOffset());
  }

  /** The log started at {@code offset} when it was closed, and starts higher now. */
  public void onStartLost(long offset) {
    lostStartOffset = offset;
  }

  /** Restores the checkpointed values after the log has been opened. */
  public void restore(long verified, long difference) {
    verifiedOffset = Math.min(verified, log.logEndOffset());
    differenceOffset = difference < log.logEndOffset() ? difference : Long.MAX_VALUE;
  }

  /** Whether a comparison has found records here that other replicas do not have. */
  public boolean differs() {
    return differenceOffset >= expectedStartOffset() && differenceOffset < log.logEndOffset();
  }

  /**
   * Increases with every truncation and every request for one, so that a late request has no
   * effect.
   */
  public int generation() {
    return generation;
  }

  /** The cleaner has used nothing at or above this offset since the log was opened. */
  public long compactionHorizon() {
    return compactionHorizon;
  }

  void onCompaction(long highWatermark) {
    compactionHorizon = Math.max(compactionHorizon, highWatermark);
  }

  /** A digest of the range has been computed for a comparison. */
  public void onDigest(long startOffset, long endOffset) {
    digestsStartOffset = Math.min(digestsStartOffset, startOffset);
    digestsEndOffset = Math.max(digestsEndOffset, endOffset);
  }

  /**
   * Applies a comparison's result, unless its digests were of a log that has since been replaced.
   */
  public void onMatch(MatchedRange range) {
    boolean isOfThisLog =
        range.comparedStartOffset() >= range.endOffset()
            || (digestsStartOffset <= range.comparedStartOffset()
                && range.endOffset() <= digestsEndOffset);
    if (isOfThisLog && range.startOffset() <= verifiedOffset()) {
      verifiedOffset = Math.max(verifiedOffset, Math.min(range.stableOffset(), log.logEndOffset()));
      lostStartOffset = Long.MAX_VALUE;
    }
    if (isOfThisLog
        && range.startOffset() <= differenceOffset
        && differenceOffset < range.endOffset()) {
      differenceOffset = Long.MAX_VALUE;
    }
  }

  /** The log differs from another replica's at {@code offset}. */
  public void onDifference(long offset) {
    differenceOffset = Math.min(differenceOffset, offset);
    // Recopied records may lack tombstones for older records, so those are compared again too.
    verifiedOffset = log.config().compact() ? 0 : Math.min(verifiedOffset, offset);
  }

  public void nextGeneration() {
    generation++;
    digestsStartOffset = Long.MAX_VALUE;
    digestsEndOffset = 0;
  }

  void onTruncated() {
    nextGeneration();
    isEmptied = log.sizeInBytes() == 0;
    if (isEmptied) {
      lostStartOffset = Long.MAX_VALUE;
    }
    if (log.config().compact() && verifiedOffset > log.logEndOffset()) {
      verifiedOffset = 0; // the cleaner may have used the truncated records
    }
    compactionHorizon = Math.min(compactionHorizon, log.logEndOffset());
    verifiedOffset = Math.min(verifiedOffset, log.logEndOffset());
    if (differenceOffset >= log.logEndOffset()) {
      differenceOffset = Long.MAX_VALUE;
    }
  }

  /** Returns true once after a truncation has emptied the log. */
  boolean takeEmptied() {
    boolean was = isEmptied;
    isEmptied = false;
    return was;
  }

  /** Where the log was found to differ; {@link Long#MAX_VALUE} if it was not. */
  public long differenceOffset() {
    return differenceOffset;
  }
}
