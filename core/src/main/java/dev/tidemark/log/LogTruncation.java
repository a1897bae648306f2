package dev.tidemark.log;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.env.Probe;
import dev.tidemark.log.file.DeferredRenames;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.file.UnsyncedFiles;
import dev.tidemark.log.manifest.CompactionState;
import dev.tidemark.log.manifest.LogEdit;
import dev.tidemark.log.producer.ProducerState;
import dev.tidemark.log.segment.OffsetSearch;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.log.segment.SegmentBoundary;
import dev.tidemark.log.segment.SegmentMarkers;
import dev.tidemark.log.segment.TimeIndex;
import dev.tidemark.shard.Failures;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes records from the end of a log. The log is shorter immediately, but the truncation is
 * durable only after the next flush, and nothing may be appended before that.
 *
 * <p>A crash at any point leaves a prefix of the old log: segments are renamed from last to first,
 * and the flush truncates the remaining file only after it has synced those renames. The indexes
 * and epochs may be shorter than that prefix; recovery rebuilds them from the recovery point on. A
 * served log changes its file names in the background, in the same order.
 *
 * <p>The static methods neither wait for a roll nor fail the log. They are for recovery, which has
 * no {@link PartitionLog} yet, and for an append, which does both itself.
 */
public final class LogTruncation {
  private static final Logger LOG = LoggerFactory.getLogger(LogTruncation.class);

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
    runTruncation(offset, () -> truncate(offset, null));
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
    runTruncation(offset, () -> endOffset[0] = lowestEndOffset(offset));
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
    runTruncation(lowestEndDuringTruncation(offset), () -> truncate(offset, prepared));
    return log.syncs().flush();
  }

  /** Like {@link #truncateFullyAndStartAt}, but asynchronous as {@link #truncateToAsync} is. */
  public FlushTask truncateFullyAndStartAtAsync(long offset) throws IOException {
    log.rolls().finishRoll();
    runTruncation(0, () -> truncateFully(state, offset));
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

  private void truncate(long offset, @Nullable PreparedTruncation prepared) throws IOException {
    PreparedTruncation current = prepared != null && prepared.isCurrent() ? prepared : null;
    if (offset >= state.logEndOffset()) {
      if (!state.epochs().startsBelow(offset).equals(state.epochs().starts())) {
        Probe.TRUNCATION_OF_EPOCHS_ALONE.reached();
      }
      // A conflicting epoch must be removed even if no record is, or the follower would diverge
      // forever.
      state.epochs().truncateFromEnd(offset);
      state.writeEpochs();
      return;
    }
    if (offset < state.segments.first().baseOffset()) {
      truncateFully(state, offset);
      return;
    }
    LOG.info(
        "[Log partition={}, dir={}] Truncating to offset {}", state.id, state.dir.path(), offset);
    Segment last = state.segments.get(state.segments.floor(offset));
    SegmentBoundary boundary = boundary(last, offset);
    long end = boundary.endOffset();
    if (wouldUndoDeletion(offset, end)) {
      truncateFully(state, Math.min(state.logStartOffset(), offset));
      return;
    }
    TimeIndex.Entry maxTimestamp = current == null ? null : current.maxTimestampAt(end);
    if (maxTimestamp == null) {
      maxTimestamp = last.maxTimestampBefore(boundary, state.clock.wallMs());
    }
    Renames renames = new Renames(state, end);
    boolean dropped = false;
    while (state.segments.active().baseOffset() > offset) {
      renames.dropLast();
      dropped = true;
    }
    if (dropped) {
      Probe.TRUNCATION_DROPS_A_SEGMENT.reached();
    }
    truncateSegment(state, last, boundary, maxTimestamp, dropped);
    state.truncateTo(end);
    renames.start();
    lowerRecordedStart(state);
    restoreProducers(end, current);
  }

  /**
   * Rebuilds the producer state at the new end offset. This is needed even if the log currently has
   * no producers: truncating an expired producer's marker reopens its transaction.
   */
  private void restoreProducers(long endOffset, @Nullable PreparedTruncation prepared)
      throws IOException {
    ProducerState replayed = prepared == null ? null : prepared.producersAt(endOffset);
    if (replayed == null) {
      new ProducerReplay(state, false).run(endOffset);
    } else {
      state.producers.replaceWith(replayed);
    }
  }

  private long lowestEndOffset(long offset) throws IOException {
    if (offset >= state.logEndOffset()) {
      return offset;
    }
    if (offset < state.segments.first().baseOffset()) {
      return 0;
    }
    long end = boundary(state.segments.get(state.segments.floor(offset)), offset).endOffset();
    return wouldUndoDeletion(offset, end) ? 0 : end;
  }

  /** Whether ending with a whole batch would lower the log start offset more than was asked. */
  private boolean wouldUndoDeletion(long offset, long endOffset) {
    return endOffset < Math.min(state.logStartOffset(), offset);
  }

  /**
   * Finds the first batch to remove, and throws {@code CorruptLogException} if a base offset is
   * damaged. Taking the damage for a compaction gap would also remove records below {@code offset}.
   */
  static SegmentBoundary boundary(Segment segment, long offset) throws IOException {
    SegmentBoundary found = OffsetSearch.find(segment, offset);
    if (found.endOffset() < offset) {
      OffsetSearch.requireAt(segment, found.endOffset(), found.position());
    }
    return found;
  }

  private static void truncateSegment(
      LogState state,
      Segment active,
      SegmentBoundary end,
      TimeIndex.Entry maxTimestamp,
      boolean syncDirFirst)
      throws IOException {
    int position = end.position();
    long offset = end.endOffset();
    if (active.txnIndex().truncate(offset)) {
      state.unsynced.markWritten(active.txnIndex().name());
    }
    LogFile file =
        // Open before truncating, since opening checks the file against the segment's size.
        active.file();
    active.truncate(position, offset, maxTimestamp);
    DeferredRenames dir = state.dir;
    state.flushes.truncateInNextFlush(() -> {
      dir.finish();
      if (syncDirFirst) {
        dir.sync();
      }
      file.truncate(position);
    });
  }

  /** Empties the log and restarts it at {@code offset}. */
  static void truncateFully(LogState state, long offset) throws IOException {
    restartAt(state, offset);
    lowerRecordedStart(state);
  }

  /** Lets an empty log take a batch that begins below its start offset. Changes only file names. */
  static void rebase(LogState state, long baseOffset) throws IOException {
    long startOffset = state.logStartOffset();
    restartAt(state, baseOffset);
    state.startInsideFirstBatch(startOffset);
  }

  private static void restartAt(LogState state, long offset) throws IOException {
    LOG.info(
        "[Log partition={}, dir={}] Truncate and start at offset {}",
        state.id,
        state.dir.path(),
        offset);
    Probe.LOG_BEGINS_ANEW.reached();
    Renames renames = new Renames(state, -1);
    boolean dropped = state.segments.count() > 1;
    while (state.segments.count() > 1) {
      renames.dropLast();
    }
    Segment last = state.segments.first();
    if (last.baseOffset() != offset) {
      renames.dropLast();
      renames.startSegment(offset);
    } else if (last.size() > 0) {
      var none = new TimeIndex.Entry(TimeIndex.NO_TIMESTAMP, offset);
      truncateSegment(state, last, new SegmentBoundary(0, offset), none, dropped);
    }
    state.restartAt(offset);
    renames.start();
  }

  private static void lowerRecordedStart(LogState state) throws IOException {
    if (state.manifest.current().logStartOffset() > state.logStartOffset()) {
      state.manifest.apply(new LogEdit.SetStart(state.logStartOffset()));
      state.flushes.truncateInNextFlush(state.manifest::commit);
    }
  }

  /** Collects the changes to the directory, while the log's state changes at once. */
  private static final class Renames {
    private final LogState state;
    private final List<Segment> segments = new ArrayList<>();
    private final List<DeferredRenames.Step> steps = new ArrayList<>();

    Renames(LogState state, long lastSnapshotOffset) {
      this.state = state;
      for (String snapshot : state.snapshots.removeAbove(lastSnapshotOffset)) {
        steps.add(dir -> dir.delete(snapshot));
      }
    }

    void dropLast() throws IOException {
      Segment last = state.dropLastSegment();
      segments.add(last);
      if (state.segments.count() > 0) {
        // The segment that is now the last, even if only until a crash, may have offset gaps. They
        // outlast a change of the cleanup policy.
        long baseOffset = state.segments.active().baseOffset();
        if (state.config().compact()
            || !state.manifest.current().compaction().equals(CompactionState.NONE)) {
          steps.add(dir -> SegmentMarkers.create(dir, SegmentMarkers.SPARSE, baseOffset));
        }
      }
      steps.add(dir -> Segment.markDeleted(dir, last.baseOffset()));
    }

    void startSegment(long baseOffset) {
      steps.add(state.creationOf(baseOffset));
      segments.add(state.addEmptySegment(baseOffset));
    }

    void start() throws IOException {
      if (state.epochs().takeChanged()) {
        byte[] epochs = state.epochs().toFile();
        steps.add(dir -> new UnsyncedFiles(dir).replace(FileNames.EPOCHS, epochs));
        state.unsynced.markWritten(FileNames.EPOCHS);
      }
      if (!steps.isEmpty()) {
        state.rename(BackgroundFiles.Renaming.TRUNCATION, segments, this::run);
      }
    }

    private void run(Directory dir) throws IOException {
      for (DeferredRenames.Step step : steps) {
        step.run(dir);
      }
    }
  }
}
