package dev.tidemark.log;

import dev.tidemark.env.LogFile;
import dev.tidemark.log.JournaledAppends.MarkChange;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.segment.Segment;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a log's flushes in progress, its synced end offset and its recovery point. Flushes may
 * complete in any order, but the offsets advance only when all earlier flushes have completed. The
 * {@link Journal} can make records durable before they are flushed.
 */
final class Flushes {
  /** Shared by all logs with no flush in progress; never modified. */
  private static final Deque<LogFlush> NONE = new ArrayDeque<>(0);

  private final LogState state;
  private Deque<LogFlush> inProgress = NONE;
  private long syncedEndOffset;
  private long journaledEndOffset;
  private @Nullable JournaledAppends journaled;
  private long recoveryPoint;
  private long unsyncedSinceMs = -1;
  private boolean sealedUnsynced;
  private LogFlush.@Nullable TruncationStep nextTruncation;
  private boolean isTruncationPending;

  /** Flushes that started before a truncation, and so must not advance the offsets. */
  private List<LogFlush> outdated = List.of();

  Flushes(LogState state) {
    this.state = state;
  }

  long syncedEndOffset() {
    return syncedEndOffset;
  }

  long durableEndOffset() {
    return Math.max(syncedEndOffset, journaledEndOffset);
  }

  void useJournal(JournaledAppends appends) {
    journaled = appends;
  }

  /** Null if the log has no journal. */
  @Nullable JournaledAppends journaled() {
    return journaled;
  }

  /** Whether no file name or small file awaits a flush, even one that is in progress. */
  boolean areOnlyBatchesUnsynced() {
    for (LogFlush flush : inProgress) {
      if (flush.syncsMoreThanSegments()) {
        return false;
      }
    }
    return state.unsynced.isEmpty();
  }

  /** All appends so far are being copied to the journal. */
  void onJournaling() {
    unsyncedSinceMs = -1;
  }

  void onJournaled(long endOffset) {
    journaledEndOffset = Math.max(journaledEndOffset, endOffset);
  }

  /**
   * Returns 0 for an empty log. A follower's first batch may start below its log start offset, and
   * recovery would otherwise treat that batch as synced.
   */
  long recoveryPoint() {
    return state.segments.count() == 1 && state.segments.active().size() == 0 ? 0 : recoveryPoint;
  }

  void startAt(long offset) {
    startAt(offset, offset);
  }

  void startAt(long synced, long recoverFrom) {
    syncedEndOffset = synced;
    recoveryPoint = recoverFrom;
    if (synced == 0) {
      // The log may never have been flushed. Records without a topic id are set aside at startup.
      state.unsynced.markWritten(FileNames.METADATA);
    }
  }

  void onAppend(long monotonicMs) {
    if (unsyncedSinceMs < 0) {
      unsyncedSinceMs = monotonicMs;
    }
  }

  void onSealed() {
    sealedUnsynced = true;
  }

  /** Makes the next flush complete a truncation. That flush must be prepared immediately. */
  void truncateInNextFlush(LogFlush.TruncationStep truncation) {
    LogFlush.TruncationStep earlier = nextTruncation;
    nextTruncation =
        earlier == null
            ? truncation
            : () -> {
              earlier.run();
              truncation.run();
            };
    isTruncationPending = true;
  }

  /**
   * True while the active segment's file may be longer than the log. Stays true if the flush fails.
   */
  boolean isTruncationPending() {
    return isTruncationPending;
  }

  /** Syncs on the calling thread. Blocks. */
  void syncNow() throws IOException {
    LogFlush flush = prepare();
    flush.syncFiles();
    finish(flush, null);
  }

  boolean isInProgress() {
    return !inProgress.isEmpty();
  }

  boolean isDue(LogConfig config, long monotonicMs) {
    long unsynced = state.logEndOffset() - durableEndOffset();
    return sealedUnsynced
        || (unsynced > 0 && unsynced >= config.flushMessages())
        || (unsyncedSinceMs >= 0 && monotonicMs - unsyncedSinceMs >= config.flushMs());
  }

  /** Runs or waits for all flushes in progress. Blocks. */
  void completeAll() throws IOException {
    for (LogFlush flush : List.copyOf(inProgress)) {
      flush.syncFiles();
      finish(flush, null);
    }
  }

  @SuppressWarnings("ReferenceEquality") // the shared empty queue
  LogFlush prepare() throws IOException {
    MarkChange marks = journaled == null ? MarkChange.NONE : journaled.onFlush();
    List<Segment> segments = new ArrayList<>(1);
    List<LogFile> files = new ArrayList<>(2);
    for (int i = 0; i < state.segments.count(); i++) {
      Segment segment = state.segments.get(i);
      if (segment.isDirty()) {
        files.addAll(segment.takeUnsynced());
        segments.add(segment);
      }
    }
    state.writeEpochs();
    LogFlush flush =
        new LogFlush(
            inProgress.peekLast(),
            nextTruncation,
            marks,
            state.logEndOffset(),
            nextRecoveryPoint(),
            segments,
            files,
            state.id,
            state.dir,
            state.unsynced.take(),
            state.unsynced.takeNamesChanged());
    if (segments.size() > 1 && state.background() != null) { // the I/O timeout allows for one
      flush.reportProgressTo(state.background()::onProgress);
    }
    nextTruncation = null;
    unsyncedSinceMs = -1;
    sealedUnsynced = false;
    if (inProgress == NONE) {
      inProgress = new ArrayDeque<>(1);
    }
    inProgress.add(flush);
    return flush;
  }

  /**
   * The recovery point that a flush prepared now will establish. It stays inside the active
   * segment, whose indexes are not synced: if that segment rolled at the log end offset, a recovery
   * starting there would skip it and trust its indexes.
   */
  private long nextRecoveryPoint() {
    boolean withinActive = state.segments.active().size() > 0;
    return withinActive ? state.logEndOffset() - 1 : state.logEndOffset();
  }

  /** Records that the caller has synced all of the log's files by other means. */
  void markAllSynced() {
    syncedEndOffset = state.logEndOffset();
    recoveryPoint = Math.max(recoveryPoint, nextRecoveryPoint());
    unsyncedSinceMs = -1;
    sealedUnsynced = false;
    state.markChanged();
  }

  /** Completes a flush. Returns false if it failed. */
  boolean finish(LogFlush flush, @Nullable Throwable failure) throws IOException {
    flush.finish();
    if (failure != null) {
      inProgress.remove(flush);
      releaseIfEmpty();
      return false;
    }
    isTruncationPending &= !flush.hasTruncation();
    LogFlush first = inProgress.peek();
    while (first != null && first.isDone()) {
      inProgress.remove();
      if (!outdated.contains(first)) {
        syncedEndOffset = Math.max(syncedEndOffset, first.endOffset());
        recoveryPoint = Math.max(recoveryPoint, first.recoveryPoint());
        first.marks().onSynced();
        state.markChanged();
      }
      first = inProgress.peek();
    }
    releaseIfEmpty();
    return true;
  }

  private void releaseIfEmpty() {
    if (inProgress.isEmpty()) {
      inProgress = NONE;
      outdated = List.of();
    }
  }

  void onTruncated(long offset) {
    lowerTo(offset, nextRecoveryPoint());
  }

  /** A truncation has stopped halfway, so the files may end anywhere from {@code offset} on. */
  void onTruncationFailed(long offset) {
    lowerTo(offset, offset);
  }

  private void lowerTo(long synced, long recoverFrom) {
    syncedEndOffset = Math.min(syncedEndOffset, synced);
    journaledEndOffset = Math.min(journaledEndOffset, synced);
    recoveryPoint = Math.min(recoveryPoint, recoverFrom);
    for (LogFlush flush : inProgress) {
      flush.invalidate();
    }
    outdated = List.copyOf(inProgress);
  }
}
