package dev.tidemark.log;

import dev.tidemark.env.Clock;

/**
 * Up to where a log was compacted. That holds only for the records that were there: of a log that
 * was cut and grew again, all from the cut on is dirty.
 */
final class CleanEnd {
  private final Clock clock;
  private long offset = -1;
  private int passes;
  private long lastPassMs;
  private boolean isUnfinished;

  /** Where the log ended at its shortest since it was opened or began to be compacted. */
  private long lowestLogEnd;

  CleanEnd(Clock clock) {
    this.clock = clock;
  }

  /** -1 when it is not known. */
  long offset() {
    return offset;
  }

  void opened(long logEndOffset) {
    lowestLogEnd = logEndOffset;
  }

  /** A pass of the cleaner begins. */
  void begin(long logEndOffset) {
    lowestLogEnd = logEndOffset;
    passes++;
    lastPassMs = clock.wallMs();
    isUnfinished = true;
  }

  /** How many passes have begun since the log was opened. */
  int passes() {
    return passes;
  }

  /** When the latest pass began, wall clock. */
  long lastPassMs() {
    return lastPassMs;
  }

  /** When the pass began that may still replace segments; now if there is none. */
  long unfinishedSinceMs() {
    return isUnfinished ? lastPassMs : clock.wallMs();
  }

  void cutTo(long logEndOffset) {
    lowestLogEnd = Math.min(lowestLogEnd, logEndOffset);
    offset = Math.min(offset, logEndOffset);
  }

  void compactedTo(long endOffsetExclusive) {
    offset = Math.min(endOffsetExclusive, lowestLogEnd);
    isUnfinished = false;
  }
}
