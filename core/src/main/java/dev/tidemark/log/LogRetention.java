package dev.tidemark.log;

import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import java.io.IOException;

/** Removes records from the start of a log. */
public final class LogRetention {
  /** Whether the oldest segment should be gone. */
  public enum Due {
    NO,
    YES,
    /** Not yet by the cautious clock, which retention uses. */
    BY_CLUSTER_CLOCK,
    /** It was written long enough ago, but a timestamp far in the future keeps it. */
    BUT_FOR_TIMESTAMP
  }

  private final PartitionLog log;
  private final LogState state;
  private final LogStatus status;

  LogRetention(PartitionLog log) {
    this.log = log;
    this.state = log.state();
    this.status = log.status();
  }

  /**
   * Deletes the segments that are past retention or below the log start offset, and returns their
   * number. The files are only renamed: see {@link LogFiles#takeFilesToDelete}. If the log
   * {@linkplain LogRolls#isRolling is rolling} afterwards, more may be due after the roll.
   */
  public int deleteOldSegments(long highWatermark) throws IOException {
    return deleteSegments(highWatermark, true);
  }

  /** Like {@link #deleteOldSegments}, but never raises the log start offset. */
  public int deleteSegmentsBelowStart(long endOffset) throws IOException {
    return deleteSegments(endOffset, false);
  }

  /** Without {@code byPolicy}, only a segment below the log start offset is due. */
  public Due due(boolean byPolicy) throws IOException {
    try {
      return status.allows(new Retention(state)) ? new Retention(state).due(byPolicy) : Due.NO;
    } finally {
      log.activity().trackOpenFiles();
    }
  }

  /** The base offset of the oldest segment, which may be below the log start offset. */
  public long oldestOffset() {
    return state.segments.first().baseOffset();
  }

  /** Whether the oldest segment has records at or above the offset. */
  public boolean oldestEndsAbove(long offset) {
    return state.segments.endOffset(0, state.logEndOffset) > offset;
  }

  /** Whether the oldest segment is past retention, and only its uncommitted records keep it. */
  public boolean retentionAwaitsCommit(long highWatermark) throws IOException {
    log.activity().touch();
    return status.allows(new Retention(state)) && new Retention(state).awaitsCommit(highWatermark);
  }

  /**
   * Raises the log start offset, as DeleteRecords does. Ignores an offset that is not higher.
   *
   * @throws LogOffsetOutOfRangeException if {@code newStart} is above the high watermark
   */
  public void advanceLogStartOffset(long newStart, long highWatermark)
      throws LogOffsetOutOfRangeException, IOException {
    log.activity().touch();
    status.change(
        "advancing the log start offset",
        () -> {
          new Retention(state).advanceStart(newStart, highWatermark);
          return true;
        });
  }

  private int deleteSegments(long highWatermark, boolean byPolicy) throws IOException {
    if (!status.allows(new Retention(state))
        || state.flushes.isTruncationPending()
        || log.rolls().isRolling()) {
      return 0;
    }
    try {
      return status.change(
          "retention",
          () -> new Retention(state).deleteOld(highWatermark, byPolicy, status.failure() != null));
    } finally {
      log.activity().trackOpenFiles();
    }
  }
}
