package dev.tidemark.log;

import dev.tidemark.log.CleaningPlan.LastBatch;
import dev.tidemark.log.CleaningPlan.Source;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What compaction does to a log on its shard: says what may be compacted, and puts segments that
 * were written anew in the place of the old ones.
 */
public final class Compaction {
  private final LogState state;
  private final LogReader reader;
  private final LogUse use;
  private final LogStatus status;

  Compaction(LogState state, LogReader reader, LogUse use, LogStatus status) {
    this.state = state;
    this.reader = reader;
    this.use = use;
    this.status = status;
  }

  /**
   * What compaction would find, from {@code firstDirtyOffset} on, which counts only if it lies in
   * the log; null when there is nothing to do.
   */
  public @Nullable DirtySection dirtySection(long firstDirtyOffset, long highWatermark)
      throws IOException {
    if (status.isClosedOrFailed() || state.segments.count() == 1) {
      return null;
    }
    try {
      return dirtySectionBelow(firstDirtyOffset, state.lastStableOffset(highWatermark));
    } finally {
      use.noteFiles();
    }
  }

  /**
   * Begins to compact; the cleaner's steps run off this shard. The log must be synced up to {@link
   * DirtySection#mustBeSyncedTo}.
   *
   * @param isReplicated a damaged offset or leader epoch then fails the pass, since the scrubber
   *     can patch it only as long as the batch stays in place
   */
  public Cleaner clean(
      DirtySection section, CleanerBounds bounds, Purge purge, boolean isReplicated)
      throws IOException {
    if (state.flushes.syncedEndOffset() < section.mustBeSyncedTo()) {
      throw new IllegalStateException(
          state.id
              + " is synced up to "
              + state.flushes.syncedEndOffset()
              + " only, for "
              + section);
    }
    use.touch();
    state.cleanEnd.begin(state.logEndOffset);
    return new Cleaner(plan(section, isReplicated), bounds, purge);
  }

  /** The same for a log that has no other replica. */
  public Cleaner clean(DirtySection section, CleanerBounds bounds, Purge purge) throws IOException {
    return clean(section, bounds, purge, false);
  }

  /** The same for a log that no follower is copying. */
  public Cleaner clean(DirtySection section, CleanerBounds bounds) throws IOException {
    return clean(
        section,
        bounds,
        new Purge(PurgeMark.read(state.folder, state.logEndOffset), Long.MAX_VALUE));
  }

  /**
   * Up to where the log was compacted, exclusive, as far as that was told since it was opened; -1
   * when not known. What was cut and appended again is not compacted.
   */
  public long cleanEndOffset() {
    return state.cleanEnd.offset();
  }

  /**
   * All below {@code endOffsetExclusive} was compacted: a cleaner has ended, or had in a run before
   * and the log has not been compacted since it was opened. Counts only as far as the log was never
   * shorter since then.
   */
  public void noteCompacted(long endOffsetExclusive) {
    state.cleanEnd.compactedTo(endOffsetExclusive);
  }

  /**
   * Whether the log still has the segments that a cleaner is to read; to be asked between its
   * steps. If not, that it failed says nothing about the log: it is to be abandoned.
   */
  public boolean holdsSourcesOf(Cleaner cleaner) {
    return cleaner.truncations() == state.truncations && holds(cleaner.unread());
  }

  /**
   * Takes over a segment that a cleaner has ready. The old files are only renamed: see {@link
   * PartitionLog#takeFilesToDelete}.
   *
   * @return false when the log has changed meanwhile; the cleaner is to be abandoned then
   */
  public boolean adopt(CleanedSegment cleaned) throws IOException {
    if (status.isClosedOrFailed()) {
      return false;
    }
    use.touch();
    try {
      return swapIn(cleaned);
    } catch (IOException e) {
      throw status.failedHalfway("compaction", e);
    } catch (RuntimeException e) {
      throw status.failedUnexpectedly("compaction", e);
    }
  }

  /**
   * Whole segments below {@code boundExclusive}, the last stable offset, and below the recovery
   * point: what is compacted was synced.
   */
  private @Nullable DirtySection dirtySectionBelow(long firstDirty, long boundExclusive)
      throws IOException {
    long bound = Math.min(boundExclusive, state.flushes.recoveryPoint());
    boolean known = firstDirty >= state.logStartOffset && firstDirty <= state.logEndOffset;
    long first = known ? firstDirty : state.logStartOffset;
    long nowMs = state.clock.wallMs();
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
        ? null
        : new DirtySection(first, end, clean, dirty, overdue, state.logEndOffset);
  }

  private boolean isTooYoung(Segment segment, long nowMs) throws IOException {
    long lagMs = state.settings.minCompactionLagMs();
    return lagMs > 0 && nowMs - segment.newestMs() < lagMs;
  }

  private boolean isOverdue(Segment segment, long nowMs) throws IOException {
    long lagMs = state.settings.maxCompactionLagMs();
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
    return new CleaningPlan(
        state.id,
        state.folder,
        state.settings,
        section,
        sources,
        reader.abortedTransactions(state.segments.first().baseOffset(), state.logEndOffset),
        lastBatches,
        state.truncations,
        state.clock.wallMs(),
        isReplicated
            ? new BatchRules(LeaderEpochs.of(state.epochs.starts()), state.logStartOffset)
            : null);
  }

  /**
   * Replaces the sources of a segment by it. Names change so that an interruption at any point
   * leaves all old segments or the new one: the new one waits under .swap until the old ones are
   * gone, and the next opening goes on from there.
   *
   * @return false when the log has changed meanwhile: nothing was done
   */
  private boolean swapIn(CleanedSegment cleaned) throws IOException {
    int first = indexOf(cleaned.sources());
    if (first < 0 || cleaned.truncations() != state.truncations) {
      return false;
    }
    long base = cleaned.summary().baseOffset();
    for (String suffix : FileNames.OF_SEGMENT) {
      String name = FileNames.of(base, suffix);
      if (state.folder.exists(name + FileNames.CLEANED)) {
        state.folder.rename(name + FileNames.CLEANED, name + FileNames.SWAP);
      }
    }
    int last = first + cleaned.sources().size() - 1;
    long end = state.segments.endOffset(last, state.logEndOffset);
    for (int i = last; i >= first; i--) {
      state.drop(state.segments.get(i));
    }
    for (String suffix : FileNames.OF_SEGMENT) {
      String name = FileNames.of(base, suffix);
      if (state.folder.exists(name + FileNames.SWAP)) {
        state.folder.rename(name + FileNames.SWAP, name);
      }
    }
    state.segments.replace(
        first,
        cleaned.sources().size(),
        Segment.resumed(state.folder, cleaned.summary(), state.clock.wallMs()));
    state.forgetPositions();
    dropSnapshots(end);
    TxnIndexChecksum.update(state.folder, base, cleaned.txnIndexSum());
    return true;
  }

  /** False when one of them was deleted, cut or replaced since the plan was made. */
  private boolean holds(List<Source> sources) {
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

  /** An old snapshot may show a transaction as open whose marker is gone. */
  private void dropSnapshots(long belowOffset) throws IOException {
    long[] all = state.snapshots.offsets();
    for (long offset : all) {
      if (offset < belowOffset && offset != all[all.length - 1]) {
        state.snapshots.delete(offset);
      }
    }
  }
}
