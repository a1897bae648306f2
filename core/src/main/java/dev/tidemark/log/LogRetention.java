package dev.tidemark.log;

import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.producer.ProducerSnapshots;
import dev.tidemark.log.segment.Segment;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Removes records from the start of a log. Deletes the oldest segments by age, by size, or because
 * they are below the log start offset. Only segments entirely below the high watermark are deleted
 * (KAFKA-5634).
 */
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
      return status.allowsRetention() ? oldestDue(byPolicy) : Due.NO;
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
    return state.segments.endOffset(0, state.logEndOffset()) > offset;
  }

  /** Whether the oldest segment is past retention, and only its uncommitted records keep it. */
  public boolean retentionAwaitsCommit(long highWatermark) throws IOException {
    log.activity().touch();
    return status.allowsRetention()
        && state.logStartOffset() < highWatermark
        && oldestEndsAbove(highWatermark)
        && isOldestExpired(state.segments.sizeInBytes());
  }

  /**
   * Raises the log start offset, as DeleteRecords does. Ignores an offset that is not higher.
   *
   * @throws LogOffsetOutOfRangeException if {@code newStart} is above the high watermark
   */
  public void advanceLogStartOffset(long newStart, long highWatermark)
      throws LogOffsetOutOfRangeException, IOException {
    log.activity().touch();
    if (newStart > highWatermark || newStart < 0) {
      throw new LogOffsetOutOfRangeException(
          state.id, newStart, state.logStartOffset(), highWatermark);
    }
    if (newStart <= state.logStartOffset()) {
      return;
    }
    status.change(
        "advancing the log start offset",
        () -> {
          state.incrementStartOffset(newStart);
          state.writeEpochs();
          return true;
        });
  }

  private int deleteSegments(long highWatermark, boolean byPolicy) throws IOException {
    if (!status.allowsRetention()
        || state.flushes.isTruncationPending()
        || log.rolls().isRolling()) {
      return 0;
    }
    try {
      return status.change(
          "retention", () -> deleteOld(highWatermark, byPolicy, status.failure() != null));
    } finally {
      log.activity().trackOpenFiles();
    }
  }

  /**
   * Deletes the segments that are due, and returns their number. Without {@code byPolicy}, only
   * those below the log start offset are. With {@code diskFull}, skips writing the files that
   * recovery can rebuild.
   */
  private int deleteOld(long highWatermark, boolean byPolicy, boolean diskFull) throws IOException {
    List<Segment> deleted = new ArrayList<>();
    long bytes = state.segments.sizeInBytes();
    try {
      while (isDeletable(bytes, highWatermark, byPolicy) && ensureSuccessor(diskFull)) {
        bytes -= state.segments.first().size();
        deleted.add(state.dropFirstSegment());
      }
    } finally {
      if (!deleted.isEmpty() && !state.isDeletingSegments()) {
        removeFiles(deleted, diskFull);
      }
    }
    return deleted.size();
  }

  private void removeFiles(List<Segment> deleted, boolean diskFull) throws IOException {
    Optional<IOException> failure =
        state.deleteSegmentFiles(() -> {
          IOException unsaved = diskFull && !state.hasDeletedUnsyncedEpoch() ? null : saveEpochs();
          renameFiles(deleted);
          return Optional.ofNullable(unsaved);
        });
    if (failure.isPresent() && !diskFull) {
      throw failure.get();
    }
  }

  /**
   * Updates the epoch file, or else deletes it and returns the failure. An outdated file would
   * extend an older epoch over the deleted offsets, so that the log would seem to diverge.
   */
  private @Nullable IOException saveEpochs() throws IOException {
    if (state.hasDeletedUnsyncedEpoch()) {
      state.epochs().markChanged(); // an earlier write of the file may have failed
    }
    try {
      state.writeEpochs();
      return null;
    } catch (IOException e) {
      if (state.hasDeletedUnsyncedEpoch()) {
        state.dir.delete(FileNames.EPOCHS); // needs no space
      }
      return e;
    }
  }

  /**
   * Starts a new segment if the log has only one. Returns false if that happens in the background,
   * so that the old one must stay for now.
   */
  private boolean ensureSuccessor(boolean diskFull) throws IOException {
    if (state.segments.count() > 1) {
      return true;
    }
    if (diskFull) {
      state.snapshots.take(state.logEndOffset(), state.producers);
      state.startSegment(state.logEndOffset());
    } else if (state.background() == null) {
      state.roll(state.logEndOffset());
    } else {
      state.background().startRoll(state.logEndOffset());
      return false;
    }
    return true;
  }

  private void renameFiles(List<Segment> deleted) throws IOException {
    List<Long> baseOffsets = deleted.stream().map(Segment::baseOffset).toList();
    state.rename(
        BackgroundFiles.Renaming.RETENTION,
        deleted,
        dir -> {
          for (long baseOffset : baseOffsets) {
            Segment.markDeleted(dir, baseOffset);
            dir.delete(ProducerSnapshots.name(baseOffset));
          }
        });
  }

  private boolean isDeletable(long bytes, long highWatermark, boolean byPolicy) throws IOException {
    Segment oldest = state.segments.first();
    long endOffset = state.segments.endOffset(0, state.logEndOffset());
    if (endOffset > highWatermark || isLogEmpty(oldest)) {
      return false;
    }
    return isBelowLogStart() || (byPolicy && isOldestExpired(bytes));
  }

  private boolean isOldestExpired(long bytes) throws IOException {
    return appliesPolicy() && (isTooLarge(bytes) || isTooOld(state.clock.expiryMs()));
  }

  private boolean appliesPolicy() {
    return state.config().delete() && !state.config().isRestoring() && !state.config().isTiered();
  }

  private boolean isTooLarge(long bytes) {
    long maxBytes = state.config().retentionBytes();
    return maxBytes >= 0 && bytes - state.segments.first().size() >= maxBytes;
  }

  private Due oldestDue(boolean byPolicy) throws IOException {
    Segment oldest = state.segments.first();
    if (isLogEmpty(oldest)) {
      return Due.NO;
    }
    // A follower keeps a small last segment, to save a roll.
    if ((isBelowLogStart() && state.segments.count() > 1)
        || (byPolicy && isOldestExpired(state.segments.sizeInBytes()))) {
      return Due.YES;
    }
    long retentionMs = state.config().retentionMs();
    if (!byPolicy || !appliesPolicy() || retentionMs < 0) {
      return Due.NO;
    }
    long nowMs = state.clock.clusterMs();
    if (isTooOld(nowMs)) {
      return Due.BY_CLUSTER_CLOCK;
    }
    return nowMs - oldest.agesFromMs(oldest.largestTimestampMs(), nowMs) > retentionMs
            && nowMs - new SegmentAges(log).arrivalMs(0, nowMs) > retentionMs
        ? Due.BUT_FOR_TIMESTAMP
        : Due.NO;
  }

  /** An empty log keeps its one empty segment. */
  private boolean isLogEmpty(Segment oldest) {
    return state.segments.count() == 1 && oldest.size() == 0;
  }

  /** Whether the oldest segment is entirely below the log start offset, as after DeleteRecords. */
  private boolean isBelowLogStart() {
    return state.segments.endOffset(0, state.logEndOffset()) <= state.logStartOffset();
  }

  /**
   * The wall-clock time at which the oldest segment expires: {@code MIN_VALUE} for now or unknown,
   * {@code MAX_VALUE} for never.
   */
  long dueMs(boolean mayReadFiles) throws IOException {
    LogConfig config = state.config();
    Segment oldest = state.segments.first();
    if (isLogEmpty(oldest)) {
      return Long.MAX_VALUE;
    }
    if (isBelowLogStart()) {
      return Long.MIN_VALUE;
    }
    if (config.isTiered()) {
      return Long.MAX_VALUE;
    }
    long rest = state.segments.sizeInBytes() - oldest.size();
    if (config.delete() && config.retentionBytes() >= 0 && rest >= config.retentionBytes()) {
      return Long.MIN_VALUE;
    }
    if (!config.delete() || config.retentionMs() < 0) {
      return Long.MAX_VALUE;
    }
    if (!mayReadFiles && !oldest.isLargestTimestampCached()) {
      return Long.MIN_VALUE;
    }
    long nowMs = state.clock.wallMs();
    long newestMs = oldest.maxTimestampMs();
    if (newestMs < 0 || nowMs - newestMs > config.retentionMs()) {
      if (!mayReadFiles) {
        return Long.MIN_VALUE;
      }
      newestMs = new SegmentAges(log).agesFromMs(0, nowMs);
    }
    return newestMs > Long.MAX_VALUE - config.retentionMs()
        ? Long.MAX_VALUE
        : newestMs + config.retentionMs();
  }

  private boolean isTooOld(long nowMs) throws IOException {
    return new SegmentAges(log).isExpired(0, state.config().retentionMs(), nowMs);
  }
}
