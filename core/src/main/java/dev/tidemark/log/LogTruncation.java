package dev.tidemark.log;

import dev.tidemark.shard.Failures;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Removes records from the end of a log. */
public final class LogTruncation {
  private final PartitionLog log;
  private final LogState state;
  private final LogStatus status;

  LogTruncation(PartitionLog log) {
    this.log = log;
    this.state = log.state();
    this.status = log.status();
  }

  /**
   * Removes the records and leader epochs from {@code offset} on, including the whole batch that
   * contains that offset. Blocks until the truncation is durable. The caller must first lower the
   * checkpointed recovery point to the {@linkplain #lowestEndDuringTruncation new end}.
   */
  public void truncateTo(long offset) throws IOException {
    boolean removesRecords = offset < state.logEndOffset();
    if (removesRecords) {
      log.rolls().finishRoll();
    }
    runTruncation(offset, () -> new Truncation(state).truncateTo(offset, null));
    if (removesRecords) {
      log.syncs().flushAndWait();
    }
  }

  /**
   * The lowest offset at which the files may end during and after a truncation to {@code offset}.
   * It is lower than that inside a batch and after a compaction gap, and 0 if the log is emptied. A
   * failure counts as one of the truncation.
   */
  public long lowestEndDuringTruncation(long offset) throws IOException {
    long[] endOffset = {offset};
    runTruncation(offset, () -> endOffset[0] = new Truncation(state).lowestEndOffset(offset));
    return endOffset[0];
  }

  /** Empties the log and restarts it at {@code offset}. Blocks until that is durable. */
  public void truncateFullyAndStartAt(long offset) throws IOException {
    truncateFullyAndStartAtAsync(offset).runAndComplete();
  }

  /**
   * Like {@link #truncateTo}, but without waiting for the sync. The log is shorter immediately, but
   * accepts appends only after the returned task has completed.
   */
  public FlushTask truncateToAsync(long offset, @Nullable PreparedTruncation prepared)
      throws IOException {
    log.rolls().finishRoll();
    runTruncation(
        lowestEndDuringTruncation(offset),
        () -> new Truncation(state).truncateTo(offset, prepared));
    return log.syncs().flush();
  }

  /** Like {@link #truncateFullyAndStartAt}, but asynchronous as {@link #truncateToAsync} is. */
  public FlushTask truncateFullyAndStartAtAsync(long offset) throws IOException {
    log.rolls().finishRoll();
    runTruncation(0, () -> new Truncation(state).truncateFullyAndStartAt(offset));
    return log.syncs().flush();
  }

  /** While the step runs, the files end at or above {@code lowestEndOffset}. */
  private void runTruncation(long lowestEndOffset, LogFlush.TruncationStep step)
      throws IOException {
    log.activity().touch();
    if (state.hasUnfinishedRoll()) { // the unlisted segment would follow a gap
      throw new IOException(
          state.id + " cannot be truncated until it is reopened: " + log.failure());
    }
    boolean isDone = false;
    try {
      Failures.change(
          step::run,
          bug -> {
            status.onTruncationFailed();
            status.failUnexpectedly("truncation", bug);
          });
      isDone = true;
    } catch (IOException e) {
      log.scrubbing().condemnIfDamaged(e);
      status.onTruncationFailed();
      throw status.failedHalfway("truncation", e);
    } finally {
      if (!isDone) { // after the failure listener, which needs the end that others rely on
        state.flushes.onTruncationFailed(lowestEndOffset);
      }
    }
  }
}
