package dev.tidemark.log;

import dev.tidemark.log.cleaner.DirtySection;
import dev.tidemark.log.manifest.CompactionMark;
import dev.tidemark.log.manifest.CompactionState;
import dev.tidemark.log.manifest.LogEdit;
import dev.tidemark.log.manifest.ReplicaManifest;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.log.segment.SegmentMarkers;
import dev.tidemark.log.segment.SegmentSuffix;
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
    return passes(CompactionMark.NONE);
  }

  /** The same for a {@linkplain #propose proposed} mark, which the pass decides on its way. */
  public Compaction passes(CompactionMark proposed) {
    return new Compaction(this, proposed, state, activity, status);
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
        mark.horizon() > state.logEndOffset() && state.epochs().latest() <= mark.horizonEpoch();
    if (!mayStillCatchUp && !hasRecordsOf(mark)) {
      dropMark();
    }
    return state.manifest.loaded().compaction();
  }

  /** Whether the log has, or has deleted, the records that a mark was decided on. */
  public boolean hasRecordsOf(CompactionMark mark) {
    return mark.horizon() <= state.logStartOffset()
        || (mark.horizon() <= state.logEndOffset()
            && state.epochs().epochForOffset(mark.horizon() - 1) == mark.horizonEpoch());
  }

  /** Call if the partition's leader lacks the records of this log's mark. */
  public void dropMark() {
    state.edit(new LogEdit.DropMark(state.logEndOffset()));
  }

  /** The first dirty offset. */
  public long cleanEndOffset() {
    return Math.min(state.manifest.loaded().compaction().cleanBelow(), state.logEndOffset());
  }

  /** Truncating below this offset leaves the log without records that compaction has removed. */
  public long horizon() throws IOException {
    return current().mark().horizon();
  }

  /** Adopts what a mark adds to this log's. Returns whether it adds anything. */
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
              : new LogEdit.ContinueCopy(source, state.logEndOffset()));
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
        .expiredBelow(state.clock.expiryMs(), state.config().deleteRetentionMs());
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
          Math.max(current().mark().compactedBelow(), state.logStartOffset()), highWatermark);
    } finally {
      activity.trackOpenFiles();
    }
  }

  /**
   * Returns a mark over a section that was computed in this event. {@link #adopt} decides it.
   *
   * @param lowestFetchOffset that of the slowest fetching follower. Nothing is purged while a purge
   *     could make it start over
   */
  public CompactionMark propose(DirtySection section, long lowestFetchOffset) {
    ReplicaManifest manifest = state.manifest.loaded();
    CompactionMark last = manifest.compaction().mark();
    long expired = Math.max(last.purgedBelow(), expiredBelow());
    boolean purges = lowestFetchOffset >= Math.max(expired, manifest.purged().endOffset());
    long endOffset = section.endOffsetExclusive();
    long horizon = section.highWatermark();
    return new CompactionMark(
        endOffset,
        purges ? expired : 0,
        purges ? endOffset : 0,
        horizon,
        state.epochs().epochForOffset(horizon - 1));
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
      long segmentEnd = state.segments.endOffset(i, state.logEndOffset());
      if (segmentEnd > bound || segment.isDirty()) {
        break;
      }
      if (segmentEnd <= first) {
        clean += segment.size();
        continue;
      }
      if (isTooYoung(segment, segment::largestTimestampMs, nowMs)) {
        break;
      }
      // A follower's segments end elsewhere than its leader's, so the mark can be inside one.
      SegmentSuffix rest = segment.baseOffset() < first ? segment.from(first) : null;
      int cleanBytes = rest == null ? 0 : rest.position();
      overdue |= dirty == 0 && isOverdue(segment, rest, nowMs);
      clean += cleanBytes;
      dirty += segment.size() - cleanBytes;
      end = segmentEnd;
    }
    return dirty == 0
            || isWithinLag(current())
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
    return highWatermark < state.logEndOffset()
        && !new LogReader(state).abortedTransactions(highWatermark, endOffset).isEmpty();
  }

  /** No index lists commit markers, so any offset from before a restart may be one. */
  private boolean mayHaveUncommittedMarker(long highWatermark) {
    return highWatermark < state.restoredEndOffset()
        && state.producers.sorted().stream().anyMatch(window -> window.coordinatorEpoch() >= 0);
  }

  /** Whether {@code min.compaction.lag.ms} protects records that the mark has yet to remove. */
  boolean isWithinLag(CompactionState progress) throws IOException {
    return agedEndOffset(progress) < progress.mark().compactedBelow();
  }

  /**
   * How far {@code min.compaction.lag.ms} lets a pass apply the mark. That is not all the way if
   * the lag was raised after the decision, or if this clock is behind the leader's. Of a segment
   * that ends above the mark, only the first batch counts.
   */
  long agedEndOffset(CompactionState progress) throws IOException {
    long aged = Math.max(progress.cleanBelow(), state.logStartOffset());
    long end = progress.mark().compactedBelow();
    if (state.config().minCompactionLagMs() == 0 || aged >= end) {
      return end;
    }
    try {
      for (int i = Math.max(0, state.segments.floor(aged));
          i <= state.segments.floor(end - 1);
          i++) {
        Segment segment = state.segments.get(i);
        long segmentEnd = state.segments.endOffset(i, state.logEndOffset());
        if (segment.size() == 0) {
          continue;
        }
        // The leader has judged the age by the cautious clock. Only the config is in question.
        Timestamp newest = segmentEnd <= end ? segment::largestTimestampMs : segment::firstMs;
        if (isTooYoung(segment, newest, state.clock.wallMs())) {
          return aged;
        }
        aged = segmentEnd;
      }
      return end;
    } finally {
      activity.trackOpenFiles();
    }
  }

  /** Deferred, since it may read a file. */
  private interface Timestamp {
    long ms() throws IOException;
  }

  private boolean isTooYoung(Segment segment, Timestamp timestamp, long nowMs) throws IOException {
    long lagMs = state.config().minCompactionLagMs();
    return lagMs > 0 && nowMs - segment.agesFromMs(timestamp.ms(), state.clock.wallMs()) < lagMs;
  }

  private boolean isOverdue(Segment segment, @Nullable SegmentSuffix rest, long nowMs)
      throws IOException {
    long lagMs = state.config().maxCompactionLagMs();
    if (lagMs == Long.MAX_VALUE) {
      return false;
    }
    long firstMs = rest == null || rest.firstMs() < 0 ? segment.firstMs() : rest.firstMs();
    return nowMs - segment.agesFromMs(firstMs, state.clock.wallMs()) > lagMs;
  }
}
