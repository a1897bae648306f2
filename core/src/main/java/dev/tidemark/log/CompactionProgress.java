package dev.tidemark.log;

import dev.tidemark.env.Clock;

/**
 * Tracks the offset up to which a log is compacted. After a truncation, everything from the
 * truncation offset on is dirty again.
 */
final class CompactionProgress {
  private final Clock clock;
  private long offset = -1;
  private int passes;
  private long lastPassMs;
  private boolean isUnfinished;

  /** The lowest log end offset since the log was opened or the latest pass started. */
  private long lowestLogEnd;

  CompactionProgress(Clock clock) {
    this.clock = clock;
  }

  /** The first dirty offset, or -1 if unknown. */
  long offset() {
    return offset;
  }

  void onOpened(long logEndOffset) {
    lowestLogEnd = logEndOffset;
  }

  void onPassStarted(long logEndOffset) {
    lowestLogEnd = logEndOffset;
    passes++;
    lastPassMs = clock.wallMs();
    isUnfinished = true;
  }

  /** The number of cleaner passes started since the log was opened. */
  int passes() {
    return passes;
  }

  /** The wall-clock time at which the latest pass started. */
  long lastPassMs() {
    return lastPassMs;
  }

  /**
   * The start time of an unfinished pass, which may still replace segments; otherwise the current
   * time.
   */
  long unfinishedSinceMs() {
    return isUnfinished ? lastPassMs : clock.wallMs();
  }

  void onTruncated(long logEndOffset) {
    lowestLogEnd = Math.min(lowestLogEnd, logEndOffset);
    offset = Math.min(offset, logEndOffset);
  }

  void onCompacted(long endOffsetExclusive) {
    offset = Math.min(endOffsetExclusive, lowestLogEnd);
    isUnfinished = false;
  }
}
