package dev.tidemark.replica;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.manifest.LogEdit;
import dev.tidemark.log.manifest.PurgeMark;
import dev.tidemark.log.manifest.ReplicaManifest.Copied;
import java.io.IOException;

/**
 * A replica's comparison results. They persist across roles for as long as the log is open. Owned
 * by the replica's shard.
 */
public final class ReplicaMarks {
  private final PartitionLog log;

  private long verifiedOffset;
  private long lostStartOffset = Long.MAX_VALUE;
  private long differenceOffset = Long.MAX_VALUE;

  private int generation;
  private boolean isEmptied;

  /** The offset range covered by the digests that were computed in the current generation. */
  private long digestsStartOffset = Long.MAX_VALUE;

  private long digestsEndOffset;

  public ReplicaMarks(PartitionLog log) {
    this.log = log;
  }

  PartitionLog log() {
    return log;
  }

  /**
   * The log's purge mark. The first call reads a file, so call this only where the log's files are
   * accessed anyway.
   */
  public PurgeMark purgeMark() throws IOException {
    return log.manifest().current().purged();
  }

  /** The offset below which the log was found to match another replica's log. */
  public long verifiedOffset() {
    return Math.max(verifiedOffset, expectedStartOffset());
  }

  /** The part of the log that is an unconfirmed copy of another. */
  public Copied copied() {
    Copied copied = log.manifest().loaded().copied();
    return copied.endOffset() > log.logStartOffset() ? copied : Copied.NONE;
  }

  /**
   * Whether a crash could turn this copy into an original with a vote. If so, this also stores the
   * manifest again, in case an earlier attempt has failed.
   */
  public boolean awaitsStoredCopy() {
    boolean awaits = copied().endOffset() > 0 && !log.manifest().isCopiedCommitted();
    if (awaits) {
      log.files().saveManifest();
    }
    return awaits;
  }

  /** All replicas were found to match below the offset, which confirms a copy that ends there. */
  public void onAllMatchBelow(long offset) {
    if (copied().endOffset() > 0 && copied().endOffset() <= offset) {
      setCopied(Copied.NONE);
    }
  }

  /** Stores {@link #copied} in the background. The manifest must have been read. */
  void setCopied(Copied copied) {
    if (log.manifest().apply(new LogEdit.SetCopied(copied))) {
      log.files().saveManifest();
    }
  }

  /** The log start offset, or where the log should start if its first segments have vanished. */
  public long expectedStartOffset() {
    return Math.min(lostStartOffset, log.logStartOffset());
  }

  /**
   * Records that the log's first segments are missing: it started at {@code offset} when it was
   * closed, and starts higher now.
   */
  public void onStartLost(long offset) {
    lostStartOffset = offset;
  }

  /** Restores the checkpointed values after the log has been opened. */
  public void restore(long verified, long difference) {
    verifiedOffset = Math.min(verified, log.logEndOffset());
    differenceOffset = difference < log.logEndOffset() ? difference : Long.MAX_VALUE;
  }

  /**
   * Whether a comparison has found that this log differs from another replica's at an offset that
   * is still in the log.
   */
  public boolean differs() {
    return differenceOffset >= expectedStartOffset() && differenceOffset < log.logEndOffset();
  }

  /**
   * A counter that increases with every truncation and every request to truncate, so that a delayed
   * request can be recognized and ignored.
   */
  public int generation() {
    return generation;
  }

  /** A digest of the range has been computed for a comparison. */
  public void onDigest(long startOffset, long endOffset) {
    digestsStartOffset = Math.min(digestsStartOffset, startOffset);
    digestsEndOffset = Math.max(digestsEndOffset, endOffset);
  }

  /**
   * Applies a comparison's result, unless the log has been truncated since the comparison's digests
   * were computed.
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
    // In a compacted log, the records that are copied again may lack tombstones for older records,
    // so the whole log must be compared again.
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
      verifiedOffset = 0; // the truncated records may have caused older ones to be compacted away
    }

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
