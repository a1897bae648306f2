package dev.tidemark.replica;

import dev.tidemark.log.PartitionLog;

/**
 * Tracks the highest log start offset of a replica that is known to survive a crash. Owned by the
 * shard.
 */
final class DurableLogStart {
  private long offset;
  private long requestedOffset;
  private int truncations;

  long offset() {
    return offset;
  }

  /** Checkpoints the log start offset if it has moved, and then runs {@code done}. */
  void persist(PartitionLog log, Checkpoints checkpoints, Runnable done) {
    long start = log.logStartOffset();
    if (start <= requestedOffset) {
      return;
    }
    requestedOffset = start;
    int truncationsBefore = truncations;
    checkpoints.persistLogStart(
        log,
        () -> {
          if (truncations == truncationsBefore) {
            offset = Math.max(offset, start);
            done.run();
          }
        });
  }

  /**
   * Resets the tracked offset, since a truncation lowers the checkpoint, even one that is still
   * being written.
   */
  void onTruncated() {
    truncations++;
    offset = 0;
    requestedOffset = 0;
  }
}
