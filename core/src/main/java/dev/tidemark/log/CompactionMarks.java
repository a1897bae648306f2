package dev.tidemark.log;

import dev.tidemark.log.cleaner.DirtySection;
import dev.tidemark.log.manifest.CompactionMark;
import dev.tidemark.log.manifest.CompactionState;
import dev.tidemark.log.manifest.LogEdit;
import dev.tidemark.log.manifest.ReplicaManifest;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.log.segment.SegmentMarkers;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Decides, adopts and validates a log's {@link CompactionMark}, which {@link Compaction} applies.
 * Stateless; runs on the log's shard.
 */
public final class CompactionMarks {
  private final LogState state;
  private final LogActivity activity;
  private final LogStatus status;

  CompactionMarks(LogState state, LogActivity activity, LogStatus status) {
    this.state = state;
    this.activity = activity;
    this.status = status;
  }

  /** The operations that apply the mark. */
  public Compaction passes() {
    return new Compaction(this, state, activity, status);
  }

  /** Like {@link #loaded}, but reads the manifest if necessary. */
  public CompactionState current() throws IOException {
    state.manifest.current();
    return loaded();
  }

  /** The state in {@link LogEditor#loaded}, without a mark that the log's epochs contradict. */
  public CompactionState loaded() {
    CompactionMark mark = state.manifest.loaded().compaction().mark();
    boolean mayStillCatchUp =
        mark.horizon() > state.logEndOffset && state.epochs.latest() <= mark.horizonEpoch();
    if (!mayStillCatchUp && !hasRecordsOf(mark)) {
      dropMark();
    }
    return state.manifest.loaded().compaction();
  }

  /** Whether the log has, or has deleted, the records that a mark was decided on. */
  public boolean hasRecordsOf(CompactionMark mark) {
    return mark.horizon() <= state.logStartOffset
        || (mark.horizon() <= state.logEndOffset
            && state.epochs.epochForOffset(mark.horizon() - 1) == mark.horizonEpoch());
  }

  /** Call if the partition's leader lacks the records of this log's mark. */
  public void dropMark() {
    state.edit(new LogEdit.DropMark(state.logEndOffset));
  }

  /** The first dirty offset. */
  public long cleanEndOffset() {
    return Math.min(state.manifest.loaded().compaction().cleanBelow(), state.logEndOffset);
  }

  /** Truncating below this offset leaves the log without records that compaction has removed. */
  public long horizon() throws IOException {
    return current().mark().horizon();
  }

  /** Adopts what another replica's mark adds to this log's. Returns whether it adds anything. */
  public boolean adopt(CompactionMark mark) throws IOException {
    CompactionMark own = current().mark();
    if (!hasRecordsOf(mark) || own.max(mark).equals(own)) {
      return false;
    }
    state.edit(new LogEdit.RaiseMark(mark));
    wakeCleaner();
    return true;
  }

  /** Call before the log takes its next batches from a log in this state. */
  public void follow(CompactionState source) throws IOException {
    if (!current().equals(source)) {
      state.manifest.apply(
          state.segments.sizeInBytes() == 0
              ? new LogEdit.StartCopy(source, state.clock.wallMs())
              : new LogEdit.ContinueCopy(source, state.logEndOffset));
    }
  }

  /**
   * The offset below which this replica has kept the tombstones for {@code delete.retention.ms}.
   */
  long expiredBelow() {
    return state
        .manifest
        .loaded()
        .passes()
        .expiredBelow(state.clock.expiryMs(), state.config.deleteRetentionMs());
  }

  /** Ends the cleaner's backoff, since it has a mark to apply. */
  public void wakeCleaner() {
    activity.onCompactionDue();
  }

  /** Returns the section that a new mark could add, or null if there is none. */
  public @Nullable DirtySection dirtySection(long highWatermark) throws IOException {
    if (status.isClosedOrFailed() || state.segments.count() == 1) {
      return null;
    }
    try {
      return dirtySectionBelow(
          Math.max(current().mark().compactedBelow(), state.logStartOffset), highWatermark);
    } finally {
      activity.trackOpenFiles();
    }
  }

  /**
   * Raises the mark over a section that was computed in this event.
   *
   * @param lowestFetchOffset that of the slowest fetching follower. Nothing is purged while a purge
   *     could make it start over
   */
  public void decide(DirtySection section, long lowestFetchOffset) {
    ReplicaManifest manifest = state.manifest.loaded();
    CompactionMark last = manifest.compaction().mark();
    long expired = Math.max(last.purgedBelow(), expiredBelow());
    boolean purges = lowestFetchOffset >= Math.max(expired, manifest.purged().endOffset());
    long endOffset = section.endOffsetExclusive();
    long horizon = section.highWatermark();
    state.manifest.apply(
        new LogEdit.RaiseMark(
            new CompactionMark(
                endOffset,
                purges ? expired : 0,
                purges ? endOffset : 0,
                horizon,
                state.epochs.epochForOffset(horizon - 1))));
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

  /**
   * Computes the dirty section. It includes only whole segments that are below the last stable
   * offset and also below the recovery point, so that only synced data is compacted.
   */
  private @Nullable DirtySection dirtySectionBelow(long first, long highWatermark)
      throws IOException {
    long bound = Math.min(state.lastStableOffset(highWatermark), state.flushes.recoveryPoint());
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
        : new DirtySection(first, end, clean, dirty, overdue, highWatermark);
  }

  /**
   * Whether a transaction below {@code endOffset} has an abort marker that may yet be truncated.
   * The last stable offset misses that after a restart, since summaries list only open
   * transactions.
   */
  private boolean hasUncommittedAbort(long endOffset, long highWatermark) throws IOException {
    return highWatermark < state.logEndOffset
        && !new LogReader(state).abortedTransactions(highWatermark, endOffset).isEmpty();
  }

  /** No index lists commit markers, so any offset from before a restart may be one. */
  private boolean mayHaveUncommittedMarker(long highWatermark) {
    return highWatermark < state.restoredEndOffset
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
}
