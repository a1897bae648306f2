package dev.tidemark.logdir;

/**
 * The highest offsets that a checkpoint may have for a log that is about to be truncated.
 *
 * @param startOffset for the log start offset. It is separate so that a crash during the truncation
 *     does not bring back deleted records.
 * @param endOffset the lowest offset at which the log's files may end
 */
record CheckpointLimit(long startOffset, long endOffset) {
  /** For a log that is leaving the log directory. */
  static final CheckpointLimit GONE = new CheckpointLimit(-1, -1);

  boolean isGone() {
    return equals(GONE);
  }

  CheckpointLimit min(CheckpointLimit other) {
    return new CheckpointLimit(
        Math.min(startOffset, other.startOffset), Math.min(endOffset, other.endOffset));
  }
}
