package dev.tidemark.log;

import dev.tidemark.env.Directory;
import dev.tidemark.log.cleaner.CleanedSegment;
import dev.tidemark.log.cleaner.Cleaner;
import dev.tidemark.log.cleaner.CleanerBounds;
import dev.tidemark.log.cleaner.CleaningPlan;
import dev.tidemark.log.cleaner.CleaningPlan.LastBatch;
import dev.tidemark.log.cleaner.CleaningPlan.Source;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.epoch.LeaderEpochs;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.manifest.CompactionMark;
import dev.tidemark.log.manifest.CompactionState;
import dev.tidemark.log.producer.ProducerWindow;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.log.segment.StoredBatchRules;
import dev.tidemark.log.segment.TxnIndexChecksum;
import dev.tidemark.shard.Failures;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;

/**
 * The part of a compaction pass that runs on the log's shard: plans it from the log's mark, and
 * replaces old segments with cleaned ones. Stateless.
 */
public final class Compaction {
  /** What applying the mark needs next. */
  public enum Need {
    /** The mark is applied, or the topic is no longer compacted. */
    NOTHING,
    /**
     * This replica compacted later than the leader, and its tombstones have not expired yet. Or the
     * first dirty segment is within {@code min.compaction.lag.ms}.
     */
    TIME,
    /** The replica has not committed the records that the mark was decided on. */
    RECORDS,
    /** The mark is inside the active segment, since the leader's segments roll elsewhere. */
    ROLL,
    /** A power loss could remove a record or marker for which an older record is about to go. */
    FLUSH,
    PASS
  }

  private final CompactionMarks marks;
  private final CompactionMark proposed;
  private final LogState state;
  private final LogActivity activity;
  private final LogStatus status;

  Compaction(
      CompactionMarks marks,
      CompactionMark proposed,
      LogState state,
      LogActivity activity,
      LogStatus status) {
    this.proposed = proposed;
    this.marks = marks;
    this.state = state;
    this.activity = activity;
    this.status = status;
  }

  public Need need(long highWatermark) throws IOException {
    if (status.isClosedOrFailed()
        || !state.config().compact()
        || progress().isApplied(state.logStartOffset())) {
      return Need.NOTHING;
    }
    CompactionState progress = progress();
    CompactionMark mark = progress.mark();
    if (progress.cleanBelow() == mark.compactedBelow()
        && purgeableBelow(progress) < mark.purgedBelow()) {
      return Need.TIME;
    }
    if (highWatermark < mark.horizon()
        || state.lastStableOffset(highWatermark) < mark.compactedBelow()) {
      return Need.RECORDS;
    }
    // Waiting for the whole mark could last for ever, since the leader keeps raising it.
    long aged = marks.agedEndOffset(progress);
    if (aged < mark.compactedBelow()
        && aged <= Math.max(progress.cleanBelow(), state.logStartOffset())) {
      return Need.TIME;
    }
    int last = state.segments.floor(mark.compactedBelow() - 1);
    if (last == state.segments.count() - 1) {
      return Need.ROLL;
    }
    boolean isSynced =
        state.flushes.syncedEndOffset() >= mark.horizon()
            && state.flushes.recoveryPoint() >= state.segments.endOffset(last, state.logEndOffset())
            && IntStream.rangeClosed(0, last).noneMatch(i -> state.segments.get(i).isDirty());
    return isSynced ? Need.PASS : Need.FLUSH;
  }

  private CompactionState progress() throws IOException {
    return marks.current().raisedTo(proposed);
  }

  /**
   * Whether the topic's config still allows a running pass. A mark says how far replicas may
   * compact, but each removes only what its current config allows too.
   */
  public boolean allows(Cleaner cleaner) throws IOException {
    LogConfig planned = cleaner.plan().config();
    return state.config().compact()
        && (state.config().minCompactionLagMs() <= planned.minCompactionLagMs()
            || !marks.isWithinLag(cleaner.plan().before()));
  }

  /**
   * A tombstone outlasts its values on each replica, so that no consumer or copy gets only those.
   */
  private long purgeableBelow(CompactionState progress) {
    return Math.min(
        progress.mark().purgedBelow(), Math.min(progress.cleanBelow(), marks.expiredBelow()));
  }

  /** Starts the roll of a served log in the background, unless it must wait for a truncation. */
  public void startRoll() {
    BackgroundFiles background = Objects.requireNonNull(state.background());
    background.onOverfilled(state.segments.active());
    background.rollIfOverfilled();
  }

  /**
   * Starts a pass, whose steps run in the background. Call at {@link Need#PASS}.
   *
   * @param isReplicated if true, a batch with a damaged offset or leader epoch fails the pass.
   *     Compaction would move the batch, and the scrubber can repair it only at its original
   *     position
   */
  public Cleaner start(CleanerBounds bounds, boolean isReplicated) throws IOException {
    activity.touch();
    // The pass drops what is below the log start offset, so no crash may lower that afterwards.
    state.recordStartNow();
    state.arrivals.store(); // the pass replaces the files, and so their times
    return new Cleaner(plan(progress(), isReplicated), bounds, state.manifest);
  }

  /**
   * Whether the log still has the segments that the cleaner has yet to read. If not, a failed step
   * does not indicate damage, and the pass must be abandoned. Call between steps.
   */
  public boolean hasSourcesOf(Cleaner cleaner) {
    return cleaner.truncations() == state.truncations() && hasSegments(cleaner.remainingSources());
  }

  /**
   * Applies the result of a step. Replaced files are only renamed: see {@link
   * LogFiles#takeFilesToDelete}.
   *
   * @return false if the log has changed, in which case the pass must be abandoned
   */
  public boolean onStep(Cleaner cleaner, Cleaner.Progress progress) throws IOException {
    if (status.isClosedOrFailed() || cleaner.truncations() != state.truncations()) {
      return false;
    }
    if (progress == Cleaner.Progress.PURGED) {
      state.manifest.apply(cleaner.purge());
    } else if (progress == Cleaner.Progress.DONE) {
      state.edit(cleaner.result(state.clock.wallMs()));
    }
    return progress != Cleaner.Progress.SEGMENT_READY || replaceSegments(cleaner.takeReady());
  }

  /** Rebuilds a transaction index that has failed a step. Call if {@link #hasSourcesOf}. */
  public void repairIndex(Cleaner cleaner) {
    long offset = cleaner.unlistedAbortOffset();
    if (offset >= 0) {
      state.onTxnIndexDamaged(state.segments.get(state.segments.floor(offset)));
    }
  }

  private boolean replaceSegments(CleanedSegment cleaned) throws IOException {
    activity.touch();
    try {
      return Failures.changeAndGet(
          () -> swapIn(cleaned), bug -> status.failUnexpectedly("compaction", bug));
    } catch (IOException e) {
      throw status.failedHalfway("compaction", e);
    }
  }

  private CleaningPlan plan(CompactionState progress, boolean isReplicated) throws IOException {
    long endOffset = marks.agedEndOffset(progress);
    List<Source> sources = sourcesBelow(endOffset);
    long readsFrom = sources.isEmpty() ? endOffset : sources.get(0).baseOffset();
    Map<Long, LastBatch> lastBatches = new HashMap<>();
    for (ProducerWindow window : state.producers.sorted()) {
      ProducerWindow.Batch last = window.lastBatch();
      lastBatches.put(
          window.producerId(),
          new LastBatch(last == null ? -1 : last.lastOffset(), window.epoch()));
    }
    LeaderEpochs epochs = LeaderEpochs.of(state.epochs().starts());
    return new CleaningPlan(
        state.id,
        state.dir,
        state.config(),
        progress,
        purgeableBelow(progress),
        Math.max(progress.cleanBelow(), readsFrom),
        sources,
        new LogReader(state).abortedTransactions(state.logStartOffset(), state.logEndOffset()),
        lastBatches,
        state.truncations(),
        state.clock.wallMs(),
        state.clock.expiryMs(),
        epochs,
        isReplicated ? new StoredBatchRules(epochs, state.logStartOffset()) : null,
        isReplicated && !proposed.equals(CompactionMark.NONE));
  }

  /**
   * Leaves out the batches below the log start offset. Merging would otherwise carry them into ever
   * newer segments, and no scan repairs their damage.
   */
  private List<Source> sourcesBelow(long endOffset) throws IOException {
    List<Source> sources = new ArrayList<>();
    long start = state.logStartOffset();
    for (int i = Math.max(0, state.segments.floor(start)); i < state.segments.count() - 1; i++) {
      Segment segment = state.segments.get(i);
      if (segment.baseOffset() < endOffset && segment.size() > 0) {
        int position = segment.baseOffset() < start ? segment.checkedPositionOf(start) : 0;
        if (position < segment.size()) {
          long end = state.segments.endOffset(i, state.logEndOffset());
          sources.add(new Source(segment.baseOffset(), position, segment.size(), end));
        }
      }
    }
    return sources;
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
    if (first < 0) {
      return false;
    }
    int last = first + cleaned.sources().size() - 1;
    long end = state.segments.endOffset(last, state.logEndOffset());
    List<Segment> sources =
        state.replaceSegments(
            first,
            cleaned.sources().size(),
            Segment.resumed(state.dir, cleaned.summary(), state.clock.wallMs()));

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
