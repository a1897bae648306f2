package dev.tidemark.log;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Directory;
import dev.tidemark.log.common.AbortedTxn;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.epoch.EpochStart;
import dev.tidemark.log.epoch.LeaderEpochs;
import dev.tidemark.log.file.DeferredRenames;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.file.UnsyncedFiles;
import dev.tidemark.log.journal.MarkFiles;
import dev.tidemark.log.manifest.LogEdit;
import dev.tidemark.log.manifest.LogEditor;
import dev.tidemark.log.producer.ProducerSnapshots;
import dev.tidemark.log.producer.ProducerState;
import dev.tidemark.log.producer.ProducerWindow;
import dev.tidemark.log.segment.PositionCache;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.log.segment.Segments;
import dev.tidemark.log.segment.TxnIndexChecksum;
import dev.tidemark.log.segment.TxnIndexSums;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.protocol.batch.BatchRecords;
import dev.tidemark.protocol.batch.BatchRecords.EndMarker;
import dev.tidemark.protocol.batch.EpochMarker;
import dev.tidemark.shard.Failures;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of a log. The classes that append, read, truncate, delete and recover read it freely,
 * but change its offsets, its segment list and its flags only through the transitions below.
 *
 * <table>
 *   <caption>Transitions, and the phases that allow them</caption>
 *   <tr><th>Phase<th>Transitions
 *   <tr><td>loading<td>{@link #loadSegment}, {@link #loadEndOffset}, {@link #loadStartOffset}; then
 *       {@link #transitionToRecovered} or {@link #transitionToResumed}
 *   <tr><td>loading or open<td>{@link #replaceEpochs}, {@link #dropLastSegment}, {@link
 *       #addEmptySegment}, {@link #truncateTo}, {@link #restartAt}
 *   <tr><td>open<td>{@link #onAppended}, {@link #completeRoll}, {@link #abandonRoll}, {@link #incrementStartOffset},
 *       {@link #dropFirstSegment}, {@link #replaceSegments}, {@link #startInsideFirstBatch},
 *       {@link #restoreProducers}
 *   <tr><td>view<td>{@link #rewindView}
 * </table>
 *
 * <p>A transition that would break an invariant throws {@link IllegalStateException} before it
 * changes anything. {@link LogStatus#change} then fails the log, which is reopened from its files.
 * The final fields are parts that guard their own state.
 */
final class LogState {
  private enum Phase {
    LOADING,
    OPEN,
    /** The copy in a {@link LogView}, which must not change the log's files. */
    VIEW
  }

  /**
   * Up to this size, the active segment is cheap to replay when the log is opened, and so needs no
   * producer snapshot.
   */
  private static final int MAX_REPLAY_BYTES = 1 << 20;

  final LogId id;
  final DeferredRenames dir;
  final Clock clock;
  final Segments segments = new Segments();
  final UnsyncedFiles unsynced;
  final ProducerSnapshots snapshots;
  final ProducerState producers;
  final Flushes flushes;
  final LogEditor manifest;
  final ArrivalTimes arrivals;

  private Phase phase = Phase.LOADING;
  private @Nullable BackgroundFiles background;
  private LogConfig config;
  private LeaderEpochs epochs = new LeaderEpochs();
  private long logStartOffset;
  private long logEndOffset;
  private long restoredEndOffset;
  private int truncations;
  private int txnIndexRebuilds;
  private long lastDamagedTxnIndex = -1;
  private boolean changed = true;
  private boolean isDeletingSegments;
  private boolean hasUnfinishedRoll;
  private List<String> filesToDelete = List.of();
  private @Nullable PositionCache positions;

  LogState(LogId id, Directory dir, LogConfig config, Clock clock) {
    this(id, dir, config, clock, null);
  }

  /** A view passes the manifest of its log. */
  private LogState(
      LogId id, Directory dir, LogConfig config, Clock clock, @Nullable LogEditor shared) {
    this.id = id;
    this.dir = new DeferredRenames(dir);
    this.config = config;
    this.clock = clock;
    this.manifest =
        shared != null
            ? shared
            : new LogEditor(
                dir, () -> new LogEdit.Open(logEndOffset, this.config.compact(), clock.wallMs()));
    this.unsynced = new UnsyncedFiles(this.dir);
    this.snapshots = new ProducerSnapshots(this.dir, unsynced);
    this.producers = new ProducerState(id);
    this.flushes = new Flushes(this);
    this.arrivals = new ArrivalTimes(this);
  }

  /** A copy for another thread, which reads the files through {@code readOnly}. Does no I/O. */
  LogState viewIn(Directory readOnly) {
    LogState view = new LogState(id, readOnly, config, clock, manifest);
    view.phase = Phase.VIEW;
    view.logStartOffset = logStartOffset;
    view.logEndOffset = logEndOffset;
    view.truncations = truncations;
    view.txnIndexRebuilds = txnIndexRebuilds;
    view.epochs = LeaderEpochs.of(epochs.starts());
    for (int i = 0; i < segments.count(); i++) {
      view.segments.add(segments.get(i).copyIn(readOnly));
    }
    for (long offset : snapshots.offsets()) {
      view.snapshots.register(offset);
    }
    return view;
  }

  // --- reading ---

  LogConfig config() {
    return config;
  }

  LeaderEpochs epochs() {
    return epochs;
  }

  long logStartOffset() {
    return logStartOffset;
  }

  long logEndOffset() {
    return logEndOffset;
  }

  long lastStableOffset(long highWatermark) {
    return Math.max(
        Math.min(logStartOffset, highWatermark), producers.lastStableOffset(highWatermark));
  }

  /** The log end offset when the producer state was last restored, without ended transactions. */
  long restoredEndOffset() {
    return restoredEndOffset;
  }

  /** Null unless the log is served, in which case its shard must not wait for the file system. */
  @Nullable BackgroundFiles background() {
    return background;
  }

  /**
   * Counts truncations, so that a reader on another thread can detect that its bytes were replaced.
   */
  int truncations() {
    return truncations;
  }

  /** Counts rebuilt transaction indexes, which such a reader would take for damaged ones. */
  int txnIndexRebuilds() {
    return txnIndexRebuilds;
  }

  /** The base offset of the index that a reader last found damaged, or -1; see {@link LogView}. */
  long lastDamagedTxnIndex() {
    return lastDamagedTxnIndex;
  }

  /** Whether the log's checkpoint entry has changed since {@link #takeChanged}. */
  boolean isChanged() {
    return changed;
  }

  /** True after a failed roll, which may have left a segment that the log does not list. */
  boolean hasUnfinishedRoll() {
    return hasUnfinishedRoll;
  }

  /** True within a step of retention, and for good if that step has thrown. */
  boolean isDeletingSegments() {
    return isDeletingSegments;
  }

  /**
   * Whether the removal of a segment stopped halfway. Deleting later segments would then leave a
   * gap.
   */
  boolean isRemovalInterrupted() {
    return isDeletingSegments || dir.hasFailed();
  }

  boolean hasFilesToDelete() {
    return !filesToDelete.isEmpty();
  }

  // --- transitions: loading ---

  void loadSegment(Segment segment) {
    require(phase == Phase.LOADING, "load the segment at", segment.baseOffset());
    segments.add(segment);
  }

  /** Sets how far recovery has found the log intact. */
  void loadEndOffset(long offset) {
    require(phase == Phase.LOADING, "load the end offset", offset);
    logEndOffset = offset;
  }

  /** If the offset is above the log end offset, recovery must then {@link #restartAt} it. */
  void loadStartOffset(long offset) {
    require(phase == Phase.LOADING, "load the start offset", offset);
    logStartOffset = offset;
  }

  /** Opens a log that is new or was read from its files. */
  void transitionToRecovered() {
    require(
        phase == Phase.LOADING && logStartOffset <= logEndOffset && canEndAt(logEndOffset),
        "open with the end offset",
        logEndOffset);
    phase = Phase.OPEN;
    restoredEndOffset = logEndOffset;
  }

  /**
   * Opens a log whose segments were loaded from the summary. Stored offsets are taken as they are.
   */
  void transitionToResumed(LogSummary summary, boolean cleanShutdown) {
    require(
        phase == Phase.LOADING && segments.count() == summary.segments.size(),
        "resume with the end offset",
        summary.logEndOffset);
    phase = Phase.OPEN;
    logStartOffset = summary.logStartOffset;
    logEndOffset = summary.logEndOffset;
    restoredEndOffset = logEndOffset;
    epochs = LeaderEpochs.of(summary.epochs);
    changed = !cleanShutdown;
  }

  /** Takes the epochs that recovery has found, or those of the log that this one is a copy of. */
  void replaceEpochs(LeaderEpochs replacement) {
    require(phase != Phase.VIEW, "replace the epochs up to", logEndOffset);
    epochs = replacement;
  }

  // --- transitions: the end of the log ---

  /** Updates the state for a batch that was written at the end of the active segment. */
  void onAppended(BatchHeader batch, ByteBuffer buffer) throws IOException {
    require(
        phase == Phase.OPEN && batch.baseOffset() >= logEndOffset, "append at", batch.baseOffset());
    Segment active = segments.active();
    positions().put(batch.baseOffset(), active.baseOffset(), active.size());
    active.onAppended(batch, config.indexIntervalBytes());
    long previousEndOffset = logEndOffset;
    logEndOffset = batch.lastOffset() + 1;
    epochs.onAppend();
    changed = true;
    if (batch.leaderEpoch() > epochs.latest()) {
      epochs.assign(batch.leaderEpoch(), batch.baseOffset());
    }
    SourceProducers.forgetBefore(batch, previousEndOffset, this);
    if (batch.hasProducerId()) {
      AbortedTxn aborted = updateProducer(batch, buffer);
      if (aborted != null) {
        index(active, aborted);
      }
    } else if (EpochMarker.isPromotion(batch, buffer)) {
      producers.onPromotion();
    }
  }

  private void index(Segment active, AbortedTxn aborted) throws IOException {
    // A failed log still serves reads, and the abort marker may become committed. Without its
    // index entry consumers would see the aborted records, so hold back the last stable offset.
    Failures.runOrUndo(
        () -> {
          active.txnIndex().markGrowing();
          active.txnIndex().append(aborted);
        },
        () -> producers.keepUnstable(aborted));
    if (background != null) {
      background.txnIndexRepair().onAborted(active, aborted);
    }
  }

  /**
   * Makes the roll's segment active, once its files are written. If writing them fails, the log
   * {@linkplain #hasUnfinishedRoll has an unfinished roll}.
   */
  void completeRoll(Segment next, Failures.Step<IOException> writeFiles) throws IOException {
    // A lower base offset means that records were appended during the roll.
    require(phase == Phase.OPEN && next.baseOffset() >= logEndOffset, "roll at", next.baseOffset());
    hasUnfinishedRoll = true;
    writeFiles.run();
    hasUnfinishedRoll = false;
    onTxnIndexSealed(segments.active());
    segments.add(next);
    unsynced.markNamesChanged();
    flushes.onSealed();
    changed = true;
  }

  /** Gives up a roll whose files another thread may still be writing. */
  void abandonRoll() {
    require(phase == Phase.OPEN, "abandon the roll at", logEndOffset);
    hasUnfinishedRoll = true;
  }

  /** Creates a new active segment, which is durable after the next flush. */
  void startSegment(long baseOffset) throws IOException {
    creationOf(baseOffset).run(dir);
    addEmptySegment(baseOffset);
  }

  /** Makes a segment active whose files the caller creates with {@link #creationOf}. */
  Segment addEmptySegment(long baseOffset) {
    require(phase != Phase.VIEW, "add a segment at", baseOffset);
    Segment segment = new Segment(dir, baseOffset, 0, clock.wallMs());
    segments.add(segment);
    unsynced.markWritten(segment.name());
    unsynced.markNamesChanged();
    return segment;
  }

  /** Removes the active segment. The caller renames its files with {@link Segment#markDeleted}. */
  Segment dropLastSegment() throws IOException {
    Segment last = segments.active();
    require(phase != Phase.VIEW, "drop the segment at", last.baseOffset());
    segments.removeLast();
    onDropped(last);
    return last;
  }

  /** Like {@link #dropLastSegment}, but renames the files on the calling thread. */
  void deleteLastSegment() throws IOException {
    Segment.markDeleted(dir, dropLastSegment().baseOffset());
  }

  /** Lowers the log end offset, after the caller has shortened the segments. */
  void truncateTo(long offset) {
    require(
        phase != Phase.VIEW && offset <= logEndOffset && canEndAt(offset), "truncate to", offset);
    onTruncated(offset);
  }

  /** Forgets all records, after the caller has left one empty segment at {@code offset}. */
  void restartAt(long offset) {
    require(
        phase != Phase.VIEW && isEmpty() && segments.first().baseOffset() == offset,
        "restart at",
        offset);
    producers.clear();
    epochs.clear();
    logStartOffset = offset;
    onTruncated(offset);
  }

  /** Gives an empty log the producers of the records before its start. */
  void restoreProducers(List<ProducerWindow> windows) throws IOException {
    require(
        phase == Phase.OPEN && isEmpty() && producers.isEmpty(),
        "restore producers at",
        logEndOffset);
    windows.forEach(producers::restore);
    snapshots.take(logEndOffset, producers);
    truncations++; // a copy or a view of the log without them is outdated
    changed = true;
  }

  private void onTruncated(long offset) {
    logEndOffset = offset;
    truncations++;
    restoredEndOffset = offset;
    changed = true;
    logStartOffset = Math.min(logStartOffset, offset);
    epochs.truncateFromEnd(offset);
    arrivals.onTruncated();
    clearPositionCache();
    flushes.onTruncated(offset);
    unsynced.markNamesChanged();
  }

  /** Ends a view at or below its log start offset, to replay the producer state up to there. */
  void rewindView(long offset) {
    require(phase == Phase.VIEW && offset <= logStartOffset, "rewind to", offset);
    logEndOffset = offset;
  }

  // --- transitions: the start and the middle of the log ---

  /** Raises the log start offset. Ignores an offset that is not higher. */
  void incrementStartOffset(long offset) {
    if (offset > logStartOffset) {
      require(phase == Phase.OPEN && offset <= logEndOffset, "start at", offset);
      logStartOffset = offset;
      changed = true;
      epochs.truncateFromStart(offset);
      producers.logStartMovedTo(offset);
    }
  }

  /**
   * Gives an empty log a start offset inside the batch that is appended next. Until then it is
   * above the log end offset, which no other transition of an open log allows.
   */
  void startInsideFirstBatch(long offset) {
    require(
        phase == Phase.OPEN && isEmpty() && offset > logEndOffset, "start in a batch at", offset);
    logStartOffset = offset;
  }

  /**
   * Removes the oldest segment, which must not be the active one, and raises the log start offset
   * past it. The caller renames the files within {@link #deleteSegmentFiles}.
   */
  Segment dropFirstSegment() throws IOException {
    Segment oldest = segments.first();
    require(
        phase == Phase.OPEN && segments.count() > 1, "drop the segment at", oldest.baseOffset());
    isDeletingSegments = true;
    segments.removeFirst();
    onDropped(oldest);
    String _ = snapshots.remove(oldest.baseOffset());
    incrementStartOffset(segments.first().baseOffset());
    isDeletingSegments = false;
    return oldest;
  }

  /** Runs the step that removes the dropped segments' files, and remembers if it stops halfway. */
  <T> T deleteSegmentFiles(LogStatus.Change<T, IOException> step) throws IOException {
    isDeletingSegments = true;
    T result = step.run();
    isDeletingSegments = false;
    return result;
  }

  /**
   * Replaces {@code count} rolled segments from the index {@code first} on with their compacted
   * form. Returns them, the last one first, for the caller to rename their files.
   */
  List<Segment> replaceSegments(int first, int count, Segment cleaned) throws IOException {
    require(
        phase == Phase.OPEN
            && first + count < segments.count()
            && cleaned.baseOffset() == segments.get(first).baseOffset(),
        "swap in the segment at",
        cleaned.baseOffset());
    List<Segment> replaced = new ArrayList<>(count);
    for (int i = first + count - 1; i >= first; i--) {
      replaced.add(segments.get(i));
      onDropped(segments.get(i));
    }
    segments.replace(first, count, cleaned);
    onTxnIndexSealed(cleaned);
    clearPositionCache();
    return replaced;
  }

  private void onDropped(Segment segment) throws IOException {
    if (filesToDelete.isEmpty()) {
      filesToDelete = new ArrayList<>();
    }
    filesToDelete.addAll(segment.closeForDeletion());
    changed = true;
    unsynced.markNamesChanged();
  }

  private boolean isEmpty() {
    return segments.count() == 1 && segments.first().size() == 0;
  }

  private boolean canEndAt(long offset) {
    return segments.count() > 0 && segments.active().baseOffset() <= offset;
  }

  private void require(boolean isAllowed, String transition, long offset) {
    if (!isAllowed) {
      throw new IllegalStateException(
          "%s cannot %s %d: phase %s, log start offset %d, log end offset %d, %d segments"
              .formatted(
                  id, transition, offset, phase, logStartOffset, logEndOffset, segments.count()));
    }
  }

  // --- what leaves the offsets and the segment list as they are ---

  void updateConfig(LogConfig updated) {
    config = updated;
  }

  /** Makes the log a served one, whose file changes run in the background. */
  void serveWith(BackgroundFiles files) {
    background = files;
    files.commitManifest();
  }

  /** Call after changing the producer state, a synced offset or the active segment. */
  void markChanged() {
    changed = true;
  }

  boolean takeChanged() {
    boolean was = changed;
    changed = false;
    return was;
  }

  List<String> takeFilesToDelete() {
    List<String> names = List.copyOf(filesToDelete);
    filesToDelete = List.of();
    return names;
  }

  void onTxnIndexRebuilt(Segment segment) {
    txnIndexRebuilds++;
    onTxnIndexSealed(segment);
    unsynced.markNamesChanged();
  }

  /** Edits a manifest that has been read, and commits it in the background if the log is served. */
  void edit(LogEdit edit) {
    if (manifest.apply(edit) && background != null) {
      background.commitManifest();
    }
  }

  /**
   * Puts a served log's start offset and arrival times into the manifest, unless its files show
   * them.
   */
  void updateManifest(boolean isClosing) throws IOException {
    if (background != null) {
      recordStartNow();
      arrivals.storeIfNeeded(!isClosing);
    }
  }

  /** Puts the start offset into the manifest, unless the first segment's name shows it. */
  void recordStartNow() throws IOException {
    if (logStartOffset > segments.first().baseOffset()
        && logStartOffset > manifest.current().logStartOffset()) {
      manifest.apply(new LogEdit.SetStart(logStartOffset));
    }
  }

  PositionCache positions() {
    if (positions == null) {
      positions = new PositionCache();
    }
    return positions;
  }

  void clearPositionCache() {
    positions = null;
  }

  /** Takes a segment's transaction index out of use, and rebuilds it if the log is served. */
  void onTxnIndexDamaged(Segment segment) {
    segment.setTxnSums(TxnIndexSums.DAMAGED);
    lastDamagedTxnIndex = segment.baseOffset();
    if (background != null) {
      background.txnIndexRepair().start();
    }
  }

  /** Applies a batch to the producer state. A control batch must be entirely in the buffer. */
  @Nullable AbortedTxn updateProducer(BatchHeader batch, ByteBuffer buffer) {
    if (!batch.isControl()) {
      producers.applyBatch(batch);
      return null;
    }
    EndMarker marker = BatchRecords.endMarker(buffer, batch.position());
    return marker == null ? null : producers.applyMarker(batch, marker);
  }

  /** The step that creates the files of a new segment, on any thread. */
  DeferredRenames.Step creationOf(long baseOffset) {
    JournaledAppends journaled = flushes.journaled();
    String reusedMark = journaled == null ? null : journaled.markReusedBy(baseOffset);
    return files -> {
      if (reusedMark != null) {
        MarkFiles.end(files, reusedMark);
      }
      Segment created = new Segment(files, baseOffset, 0, 0);
      try {
        created.create();
      } finally {
        created.closeNow();
      }
    };
  }

  /**
   * Has the next flush sync a final checksum, or a power loss would make the index look damaged.
   */
  void onTxnIndexSealed(Segment segment) {
    if (!TxnIndexSums.EMPTY.equals(segment.txnSums())) {
      unsynced.markWritten(TxnIndexChecksum.name(segment.baseOffset()));
    }
  }

  /** Rolls on the calling thread. */
  void roll(long baseOffset) throws IOException {
    new SegmentRoll(this, baseOffset).finish();
  }

  /**
   * Changes the files of segments that are already closed and removed from the log, in the
   * background if the log is served.
   */
  void rename(BackgroundFiles.Renaming operation, List<Segment> removed, DeferredRenames.Step step)
      throws IOException {
    if (background == null) {
      step.run(dir);
    } else {
      background.rename(operation, removed, step);
    }
  }

  boolean hasOpenFiles() {
    for (int i = 0; i < segments.count(); i++) {
      if (segments.get(i).hasOpenFiles()) {
        return true;
      }
    }
    return false;
  }

  /** Whether a clean close has nothing to write or sync. */
  boolean isSaved() {
    for (int i = 0; i < segments.count(); i++) {
      if (segments.get(i).isAnythingDirty()) {
        return false;
      }
    }
    return !unsynced.hasChangedNames() && !epochs.isChanged();
  }

  /**
   * Whether loading the log from its files would need a long replay to rebuild the producer state.
   * Resuming from a summary needs none.
   */
  boolean needsProducerSnapshot() {
    Segment active = segments.active();
    long newest = snapshots.newestAtOrBelow(logEndOffset);
    return active.size() > MAX_REPLAY_BYTES
        || (segments.count() > 1 && newest < active.baseOffset())
        || newest > active.baseOffset();
  }

  /** Records that all of the log's files have been synced. */
  void markSynced() {
    for (int i = 0; i < segments.count(); i++) {
      segments.get(i).markSynced();
    }
    unsynced.clear();
    flushes.markAllSynced();
  }

  /**
   * Whether an epoch that no flush has covered starts below the first segment. Recovery cannot
   * rebuild it from the batches.
   */
  boolean hasDeletedUnsyncedEpoch() {
    List<EpochStart> deleted = epochs.startsBelow(segments.first().baseOffset());
    return !deleted.isEmpty()
        && deleted.get(deleted.size() - 1).startOffset() >= flushes.syncedEndOffset();
  }

  /** Writes the epoch file if it changed; durable with the next flush. */
  void writeEpochs() throws IOException {
    if (epochs.takeChanged()) {
      unsynced.replace(FileNames.EPOCHS, epochs.toFile());
    }
  }

  /** Closes all files without syncing them. */
  void closeFiles() throws IOException {
    for (int i = 0; i < segments.count(); i++) {
      segments.get(i).closeNow();
    }
  }
}
