package dev.tidemark.log;

import dev.tidemark.env.Directory;
import dev.tidemark.log.CleaningPlan.LastBatch;
import dev.tidemark.log.CleaningPlan.Source;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The part of compaction that runs on the log's shard: finds the dirty section, and replaces old
 * segments with cleaned ones.
 */
public final class Compaction {
  private final LogState state;
  private final LogReader reader;
  private final LogActivity activity;
  private final LogStatus status;

  Compaction(LogState state, LogReader reader, LogActivity activity, LogStatus status) {
    this.state = state;
    this.reader = reader;
    this.activity = activity;
    this.status = status;
  }

  /**
   * Returns the section to compact, or null if there is none. A {@code firstDirtyOffset} outside
   * the log is replaced by the log start offset.
   */
  public @Nullable DirtySection dirtySection(long firstDirtyOffset, long highWatermark)
      throws IOException {
    if (status.isClosedOrFailed() || state.segments.count() == 1) {
      return null;
    }
    try {
      return dirtySectionBelow(firstDirtyOffset, highWatermark);
    } finally {
      activity.trackOpenFiles();
    }
  }

  /**
   * Starts a pass, whose steps run in the background. The log must be synced up to {@link
   * DirtySection#mustBeSyncedTo}.
   *
   * @param isReplicated if true, a batch with a damaged offset or leader epoch fails the pass.
   *     Compaction would move the batch, and the scrubber can repair it only at its original
   *     position
   */
  public Cleaner clean(
      DirtySection section, CleanerBounds bounds, Purge purge, boolean isReplicated)
      throws IOException {
    if (state.flushes.syncedEndOffset() < section.mustBeSyncedTo()) {
      throw new IllegalStateException(
          state.id
              + " is synced up to "
              + state.flushes.syncedEndOffset()
              + " only, too low for "
              + section);
    }
    activity.touch();
    state.compactionProgress.onPassStarted(state.logEndOffset);
    return new Cleaner(plan(section, isReplicated), bounds, purge);
  }

  /** Starts a pass for a log that has no other replica. */
  public Cleaner clean(DirtySection section, CleanerBounds bounds, Purge purge) throws IOException {
    return clean(section, bounds, purge, false);
  }

  /**
   * Starts a pass for a log that has no other replica, with no limit on the removal of tombstones.
   */
  public Cleaner clean(DirtySection section, CleanerBounds bounds) throws IOException {
    return clean(
        section, bounds, new Purge(PurgeMark.read(state.dir, state.logEndOffset), Long.MAX_VALUE));
  }

  /**
   * The first dirty offset as reported to {@link #markCompacted} and lowered by truncations; -1 if
   * unknown.
   */
  public long cleanEndOffset() {
    return state.compactionProgress.offset();
  }

  /**
   * Whether batches with offset gaps may have been appended to the segment of {@code offset} or a
   * later one. Looks for one file per segment.
   */
  public boolean mayHaveGapsFrom(long offset) throws IOException {
    for (int i = Math.max(0, state.segments.floor(offset)); i < state.segments.count(); i++) {
      if (SegmentMarkers.isSparse(state.dir, state.segments.get(i).baseOffset())) {
        return true;
      }
    }
    return false;
  }

  /** The log's {@link CompactionHorizon}, or 0 if it has none. Reads a file. */
  public long horizon() throws IOException {
    return CompactionHorizon.read(state.dir, state.epochs, state.logEndOffset);
  }

  /**
   * Records that the log is compacted below {@code endOffsetExclusive}, by a finished pass or
   * according to the checkpoint. The offset is capped at the lowest log end offset since that pass
   * started or the log was opened.
   */
  public void markCompacted(long endOffsetExclusive) {
    state.compactionProgress.onCompacted(endOffsetExclusive);
  }

  /**
   * Whether the log still has the segments that the cleaner has yet to read. If not, a failed step
   * does not indicate damage, and the pass must be abandoned. Call between steps.
   */
  public boolean hasSourcesOf(Cleaner cleaner) {
    return cleaner.truncations() == state.truncations && hasSegments(cleaner.remainingSources());
  }

  /**
   * Replaces the source segments with a cleaned one. The old files are only renamed: see {@link
   * PartitionLog#takeFilesToDelete}.
   *
   * @return false if the log has changed, in which case the pass must be abandoned
   */
  public boolean replaceSegments(CleanedSegment cleaned) throws IOException {
    if (status.isClosedOrFailed()) {
      return false;
    }
    activity.touch();
    try {
      return swapIn(cleaned);
    } catch (IOException e) {
      throw status.failedHalfway("compaction", e);
    } catch (RuntimeException e) {
      throw status.failedUnexpectedly("compaction", e);
    }
  }

  /**
   * Computes the dirty section. It includes only whole segments that are below the last stable
   * offset and also below the recovery point, so that only synced data is compacted.
   */
  private @Nullable DirtySection dirtySectionBelow(long firstDirty, long highWatermark)
      throws IOException {
    long bound = Math.min(state.lastStableOffset(highWatermark), state.flushes.recoveryPoint());
    boolean isInLog = firstDirty >= state.logStartOffset && firstDirty <= state.logEndOffset;
    long first = isInLog ? firstDirty : state.logStartOffset;
    long nowMs = state.clock.expiryMs();
    long clean = 0;
    long dirty = 0;
    long end = first;
    boolean overdue = false;
    for (int i = 0; i < state.segments.count() - 1; i++) {
      Segment segment = state.segments.get(i);
      long segmentEnd = state.segments.endOffset(i, state.logEndOffset);
      if (segmentEnd > bound || segment.isDirty() || isTooYoung(segment, nowMs)) {
        break;
      }
      if (segmentEnd <= first) {
        clean += segment.size();
      } else {
        overdue |= dirty == 0 && isOverdue(segment, nowMs);
        dirty += segment.size();
        end = segmentEnd;
      }
    }
    return dirty == 0
            || mayHaveUncommittedMarker(highWatermark)
            || hasUncommittedAbort(end, highWatermark)
        ? null
        : new DirtySection(first, end, clean, dirty, overdue, highWatermark, state.logEndOffset);
  }

  /**
   * Whether a transaction below {@code endOffset} has an abort marker that may yet be truncated.
   * The last stable offset misses that after a restart, since summaries list only open
   * transactions.
   */
  private boolean hasUncommittedAbort(long endOffset, long highWatermark) throws IOException {
    return highWatermark < state.logEndOffset
        && !reader.abortedTransactions(highWatermark, endOffset).isEmpty();
  }

  /** No index lists commit markers, so any offset from before a restart may be one. */
  private boolean mayHaveUncommittedMarker(long highWatermark) {
    return highWatermark < state.compactionProgress.restoredEndOffset()
        && state.producers.sorted().stream().anyMatch(window -> window.coordinatorEpoch() >= 0);
  }

  private boolean isTooYoung(Segment segment, long nowMs) throws IOException {
    long lagMs = state.config.minCompactionLagMs();
    return lagMs > 0 && nowMs - segment.largestTimestampMs() < lagMs;
  }

  private boolean isOverdue(Segment segment, long nowMs) throws IOException {
    long lagMs = state.config.maxCompactionLagMs();
    return lagMs < Long.MAX_VALUE && nowMs - segment.firstMs() > lagMs;
  }

  private CleaningPlan plan(DirtySection section, boolean isReplicated) throws IOException {
    List<Source> sources = new ArrayList<>();
    for (int i = 0; i < state.segments.count() - 1; i++) {
      Segment segment = state.segments.get(i);
      long end = state.segments.endOffset(i, state.logEndOffset);
      if (end <= section.endOffsetExclusive() && segment.size() > 0) {
        sources.add(new Source(segment.baseOffset(), segment.size(), end));
      }
    }
    Map<Long, LastBatch> lastBatches = new HashMap<>();
    for (ProducerWindow window : state.producers.sorted()) {
      ProducerWindow.Batch last = window.lastBatch();
      lastBatches.put(
          window.producerId(),
          new LastBatch(last == null ? -1 : last.lastOffset(), window.epoch()));
    }
    LeaderEpochs epochs = LeaderEpochs.of(state.epochs.starts());
    return new CleaningPlan(
        state.id,
        state.dir,
        state.config,
        section,
        sources,
        reader.abortedTransactions(state.segments.first().baseOffset(), state.logEndOffset),
        lastBatches,
        state.truncations,
        state.clock.wallMs(),
        state.clock.expiryMs(),
        epochs,
        isReplicated ? new StoredBatchRules(epochs, state.logStartOffset) : null);
  }

  /**
   * Renames files so that a crash at any point leaves either all old segments or the new one. The
   * new segment has the suffix .swap until the old ones are gone, and recovery completes an
   * interrupted swap.
   *
   * @return false if the log has changed and nothing was done
   */
  private boolean swapIn(CleanedSegment cleaned) throws IOException {
    int first = indexOf(cleaned.sources());
    if (first < 0 || cleaned.truncations() != state.truncations) {
      return false;
    }
    int last = first + cleaned.sources().size() - 1;
    long end = state.segments.endOffset(last, state.logEndOffset);
    List<Segment> sources = new ArrayList<>();
    for (int i = last; i >= first; i--) {
      sources.add(state.segments.get(i));
      state.onDropped(state.segments.get(i));
    }
    state.segments.replace(
        first,
        cleaned.sources().size(),
        Segment.resumed(state.dir, cleaned.summary(), state.clock.wallMs()));
    state.clearPositionCache();
    if (cleaned.purgeMark() != null) {
      state.compactionProgress.onPurged();
    }
    List<String> snapshots = removeSnapshots(end);
    state.rename(
        BackgroundFiles.Renaming.COMPACTION, sources, dir -> swapFiles(dir, cleaned, snapshots));
    return true;
  }

  private static void swapFiles(Directory dir, CleanedSegment cleaned, List<String> snapshots)
      throws IOException {
    // First, because recovery completes an interrupted swap but keeps the snapshots.
    for (String name : snapshots) {
      dir.delete(name);
    }
    long base = cleaned.summary().baseOffset();
    renameAll(dir, base, FileNames.CLEANED, FileNames.SWAP);
    for (int i = cleaned.sources().size() - 1; i >= 0; i--) {
      Segment.markDeleted(dir, cleaned.sources().get(i).baseOffset());
    }
    renameAll(dir, base, FileNames.SWAP, "");
    TxnIndexChecksum.update(dir, base, cleaned.txnIndexSum());
  }

  private static void renameAll(Directory dir, long baseOffset, String from, String to)
      throws IOException {
    for (String suffix : FileNames.SEGMENT_SUFFIXES) {
      String name = FileNames.of(baseOffset, suffix);
      if (dir.exists(name + from)) {
        dir.rename(name + from, name + to);
      }
    }
  }

  /** False if a source was deleted, truncated or replaced since the plan was made. */
  private boolean hasSegments(List<Source> sources) {
    for (Source source : sources) {
      int index = state.segments.floor(source.baseOffset());
      if (index < 0
          || state.segments.get(index).baseOffset() != source.baseOffset()
          || state.segments.get(index).size() != source.size()) {
        return false;
      }
    }
    return true;
  }

  private int indexOf(List<Source> sources) {
    int first = state.segments.floor(sources.get(0).baseOffset());
    for (int i = 0; i < sources.size(); i++) {
      int index = first + i;
      if (first < 0 || index >= state.segments.count() - 1) {
        return -1;
      }
      Segment segment = state.segments.get(index);
      if (segment.baseOffset() != sources.get(i).baseOffset()
          || segment.size() != sources.get(i).size()
          || segment.isDirty()) {
        return -1;
      }
    }
    return first;
  }

  /**
   * Removes the producer snapshots below the offset, except the newest, and returns the files to
   * delete. An old snapshot may list a transaction as open although compaction has removed the
   * marker that ends it.
   */
  private List<String> removeSnapshots(long belowOffset) {
    long[] all = state.snapshots.offsets();
    List<String> names = new ArrayList<>();
    for (long offset : all) {
      if (offset < belowOffset && offset != all[all.length - 1]) {
        names.add(state.snapshots.remove(offset));
      }
    }
    return names;
  }
}
