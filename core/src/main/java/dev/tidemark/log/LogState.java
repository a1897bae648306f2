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
 * The mutable state of a log, shared by the classes that append, read, truncate, delete and
 * recover.
 */
final class LogState {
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
  List<String> filesToDelete = List.of();
  final LogEditor manifest;

  /** Null unless the log is served, in which case its shard must not wait for the file system. */
  @Nullable BackgroundFiles background;

  LogConfig config;
  LeaderEpochs epochs = new LeaderEpochs();
  long logStartOffset;
  long logEndOffset;

  /** The log end offset when the producer state was last restored, without ended transactions. */
  long restoredEndOffset;

  /**
   * Counts truncations, so that a reader on another thread can detect that its bytes were replaced.
   */
  int truncations;

  /** Counts rebuilt transaction indexes, which such a reader would take for damaged ones. */
  int txnIndexRebuilds;

  /** The base offset of the index that a reader last found damaged, or -1; see {@link LogView}. */
  long lastDamagedTxnIndex = -1;

  /** Whether the log's checkpoint entry has changed since this flag was last cleared. */
  boolean changed = true;

  /** See {@link #isRemovalInterrupted}. */
  boolean isRetentionInterrupted;

  /** True after a failed roll, which may have left a segment that the log does not list. */
  boolean hasUnfinishedRoll;

  private @Nullable PositionCache positions;

  LogState(LogId id, Directory dir, LogConfig config, Clock clock) {
    this(id, dir, config, clock, null);
  }

  /** A {@link LogView} passes the manifest of its log. */
  LogState(LogId id, Directory dir, LogConfig config, Clock clock, @Nullable LogEditor shared) {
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
  }

  long lastStableOffset(long highWatermark) {
    return Math.max(
        Math.min(logStartOffset, highWatermark), producers.lastStableOffset(highWatermark));
  }

  /** Edits a manifest that has been read, and commits it in the background if the log is served. */
  void edit(LogEdit edit) {
    if (manifest.apply(edit) && background != null) {
      background.commitManifest();
    }
  }

  /**
   * Puts a served log's start offset into the manifest, unless the first segment's name shows it.
   */
  void recordStart() throws IOException {
    if (background != null) {
      recordStartNow();
    }
  }

  /** Like {@link #recordStart}, also for a log that is not served. */
  void recordStartNow() throws IOException {
    if (logStartOffset > segments.first().baseOffset()
        && logStartOffset > manifest.current().logStartOffset()) {
      manifest.apply(new LogEdit.SetStart(logStartOffset));
    }
  }

  /**
   * Whether the removal of a segment stopped halfway. Deleting later segments would then leave a
   * gap.
   */
  boolean isRemovalInterrupted() {
    return isRetentionInterrupted || dir.hasFailed();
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

  /** Updates the state for a batch that was written at the end of the active segment. */
  void onAppended(BatchHeader batch, ByteBuffer buffer) throws IOException {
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

  /** Creates a new active segment, which is durable after the next flush. */
  void startSegment(long baseOffset) throws IOException {
    creationOf(baseOffset).run(dir);
    addEmptySegment(baseOffset);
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

  /** Makes a segment active whose files the caller creates with {@link #creationOf}. */
  Segment addEmptySegment(long baseOffset) {
    Segment segment = new Segment(dir, baseOffset, 0, clock.wallMs());
    segments.add(segment);
    unsynced.markWritten(segment.name());
    unsynced.markNamesChanged();
    return segment;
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

  /** Renames a segment's files and queues them for deletion. */
  void drop(Segment segment) throws IOException {
    onDropped(segment);
    Segment.markDeleted(dir, segment.baseOffset());
  }

  /** Like {@link #drop}, but the caller renames the files with {@link Segment#markDeleted}. */
  void onDropped(Segment segment) throws IOException {
    if (filesToDelete.isEmpty()) {
      filesToDelete = new ArrayList<>();
    }
    filesToDelete.addAll(segment.closeForDeletion());
    changed = true;
    unsynced.markNamesChanged();
  }
}
