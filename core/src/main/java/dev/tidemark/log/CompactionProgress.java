package dev.tidemark.log;

/**
 * Tracks the offset up to which a log is compacted. After a truncation, everything from the
 * truncation offset on is dirty again.
 */
final class CompactionProgress {
  private long offset = -1;
  private int purges;

  /** The lowest log end offset since the log was opened or the latest pass started. */
  private long lowestLogEnd;

  private long restoredEndOffset;

  /** The log end offset when the producer state was last restored, without ended transactions. */
  long restoredEndOffset() {
    return restoredEndOffset;
  }

  /** The first dirty offset, or -1 if unknown. */
  long offset() {
    return offset;
  }

  void onOpened(long logEndOffset) {
    restoredEndOffset = logEndOffset;
    lowestLogEnd = logEndOffset;
  }

  void onPassStarted(long logEndOffset) {
    lowestLogEnd = logEndOffset;
  }

  void onPurged() {
    purges++;
  }

  /** How often tombstones or transaction markers were removed since the log was opened. */
  int purges() {
    return purges;
  }

  void onTruncated(long logEndOffset) {
    restoredEndOffset = logEndOffset;
    lowestLogEnd = Math.min(lowestLogEnd, logEndOffset);
    offset = Math.min(offset, logEndOffset);
  }

  void onCompacted(long endOffsetExclusive) {
    offset = Math.min(endOffsetExclusive, lowestLogEnd);
  }
}
