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
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Truncates a log without waiting for the disk. The log is shorter immediately, but the truncation
 * is durable only after the next flush, and nothing may be appended before that.
 *
 * <p>A crash at any point leaves a prefix of the old log: segments are renamed from last to first,
 * and the flush truncates the remaining file only after it has synced those renames. The indexes
 * and epochs may be shorter than that prefix; recovery rebuilds them from the recovery point on. A
 * served log changes its file names in the background, in the same order.
 */
final class Truncation {
  private static final Logger LOG = LoggerFactory.getLogger(Truncation.class);

  private final LogState state;

  Truncation(LogState state) {
    this.state = state;
  }

  void truncateTo(long offset, @Nullable PreparedTruncation prepared) throws IOException {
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
      truncateFullyAndStartAt(offset);
      return;
    }
    LOG.info(
        "[Log partition={}, dir={}] Truncating to offset {}", state.id, state.dir.path(), offset);
    Segment last = state.segments.get(state.segments.floor(offset));
    SegmentBoundary boundary = boundary(last, offset);
    long end = boundary.endOffset();
    if (wouldUndoDeletion(offset, end)) {
      truncateFullyAndStartAt(Math.min(state.logStartOffset(), offset));
      return;
    }
    TimeIndex.Entry maxTimestamp = current == null ? null : current.maxTimestampAt(end);
    if (maxTimestamp == null) {
      maxTimestamp = last.maxTimestampBefore(boundary, state.clock.wallMs());
    }
    Renames renames = new Renames(end);
    boolean dropped = false;
    while (state.segments.active().baseOffset() > offset) {
      renames.dropLast();
      dropped = true;
    }
    if (dropped) {
      Probe.TRUNCATION_DROPS_A_SEGMENT.reached();
    }
    truncateSegment(last, boundary, maxTimestamp, dropped);
    state.truncateTo(end);
    renames.start();
    lowerRecordedStart();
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

  /** See {@link LogTruncation#lowestEndDuringTruncation}. */
  long lowestEndOffset(long offset) throws IOException {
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

  private void truncateSegment(
      Segment active, SegmentBoundary end, TimeIndex.Entry maxTimestamp, boolean syncDirFirst)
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
    state.flushes.truncateInNextFlush(
        () -> {
          dir.finish();
          if (syncDirFirst) {
            dir.sync();
          }
          file.truncate(position);
        });
  }

  /** Empties the log and restarts it at {@code offset}. */
  void truncateFullyAndStartAt(long offset) throws IOException {
    restartAt(offset);
    lowerRecordedStart();
  }

  /** Lets an empty log take a batch that begins below its start offset. Changes only file names. */
  void rebase(long baseOffset) throws IOException {
    long startOffset = state.logStartOffset();
    restartAt(baseOffset);
    state.startInsideFirstBatch(startOffset);
  }

  private void restartAt(long offset) throws IOException {
    LOG.info(
        "[Log partition={}, dir={}] Truncate and start at offset {}",
        state.id,
        state.dir.path(),
        offset);
    Probe.LOG_BEGINS_ANEW.reached();
    Renames renames = new Renames(-1);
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
      truncateSegment(last, new SegmentBoundary(0, offset), none, dropped);
    }
    state.restartAt(offset);
    renames.start();
  }

  private void lowerRecordedStart() throws IOException {
    if (state.manifest.current().logStartOffset() > state.logStartOffset()) {
      state.manifest.apply(new LogEdit.SetStart(state.logStartOffset()));
      state.flushes.truncateInNextFlush(state.manifest::commit);
    }
  }

  /** Collects the changes to the directory, while the log's state changes at once. */
  private final class Renames {
    private final List<Segment> segments = new ArrayList<>();
    private final List<DeferredRenames.Step> steps = new ArrayList<>();

    Renames(long lastSnapshotOffset) {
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
