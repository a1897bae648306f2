package dev.tidemark.log;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.JournaledAppends.MarkChange;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.file.DeferredRenames;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.journal.MarkFiles;
import dev.tidemark.log.segment.Segment;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One flush: the files that must be synced to make the log durable up to an end offset. */
final class LogFlush {
  private final long endOffset;
  private final long recoveryPoint;
  private final List<Segment> segments;
  private final List<LogFile> files;
  private final LogId id;
  private final DeferredRenames dir;
  private final List<String> smallFiles;
  private final boolean namesChanged;
  private final @Nullable TruncationStep truncation;
  private final MarkChange marks;
  private Runnable onFileSynced = () -> {};
  private @Nullable LogFlush previous;
  private boolean done;
  private boolean synced;
  private boolean areMarksChanged;
  private @Nullable IOException failure;

  /** The part of a truncation that blocks on the disk. */
  interface TruncationStep {
    void run() throws IOException;
  }

  /** {@code previous} is the log's last flush that was still in progress, or null. */
  LogFlush(
      @Nullable LogFlush previous,
      @Nullable TruncationStep truncation,
      MarkChange marks,
      long endOffset,
      long recoveryPoint,
      List<Segment> segments,
      List<LogFile> files,
      LogId id,
      DeferredRenames dir,
      List<String> smallFiles,
      boolean namesChanged) {
    this.previous = previous;
    this.truncation = truncation;
    this.marks = marks;
    this.endOffset = endOffset;
    this.recoveryPoint = recoveryPoint;
    this.segments = segments;
    this.files = files;
    this.id = id;
    this.dir = dir;
    this.smallFiles = smallFiles;
    this.namesChanged = namesChanged;
  }

  /** Call before the flush is queued. The listener runs on the syncing thread. */
  void reportProgressTo(Runnable listener) {
    onFileSynced = listener;
  }

  long endOffset() {
    return endOffset;
  }

  /** The log's recovery point once this flush has completed. */
  long recoveryPoint() {
    return recoveryPoint;
  }

  boolean isEmpty() {
    return files.isEmpty() && !syncsMoreThanSegments();
  }

  boolean syncsMoreThanSegments() {
    return !smallFiles.isEmpty() || namesChanged || marks.changesFiles();
  }

  boolean followsRoll() {
    return segments.size() > 1 && truncation == null;
  }

  MarkChange marks() {
    return marks;
  }

  boolean hasTruncation() {
    return truncation != null;
  }

  boolean isDone() {
    return done;
  }

  /**
   * Syncs the files, on any thread. A second caller, such as a close, waits for the first caller
   * and gets the same result instead of syncing again: the kernel reports a failed sync only once,
   * so a second sync would succeed although the pages are lost. Appends and reads never acquire
   * this lock.
   */
  synchronized void syncFiles() throws IOException {
    if (failure != null) {
      throw new IOException("A sync failed before: " + failure.getMessage(), failure);
    }
    if (!synced) {
      try {
        syncEach();
      } catch (IOException e) {
        failure = e;
        throw e;
      } finally {
        previous = null;
      }
      synced = true;
    }
  }

  /**
   * Syncs the directory last, so that a file name does not survive a power loss without its
   * content.
   */
  private void syncEach() throws IOException {
    if (previous != null) {
      previous.syncFiles(); // this flush leaves out that one's files, and so fails with it
    }
    if (truncation != null) {
      if (marks.ended() != null) { // or a replay could undo the truncation
        syncSegments();
        changeMarks();
        dir.sync();
      }
      truncation.run();
    }
    syncSegments();
    for (String name : smallFiles) {
      dir.syncFile(name);
    }
    if (truncation == null || marks.ended() == null) {
      changeMarks();
    }
    if (syncsDirectory()) {
      dir.sync();
    }
    if (isFirst()) {
      dir.syncName();
    }
  }

  private boolean syncsDirectory() {
    return namesChanged || marks.changesFiles() || isFirst();
  }

  /** A log's first flush has its topic id. */
  private boolean isFirst() {
    return smallFiles.contains(FileNames.METADATA);
  }

  private void syncSegments() throws IOException {
    for (LogFile file : files) {
      file.sync();
      onFileSynced.run();
    }
  }

  /** Call once the segment of the ended mark is synced. */
  private void changeMarks() throws IOException {
    if (areMarksChanged) {
      return;
    }
    areMarksChanged = true;
    if (marks.started() != null) {
      MarkFiles.create(dir, marks.started().token);
    } else if (marks.ended() != null) {
      MarkFiles.end(dir, marks.ended().fileName());
    }
  }

  // --- the steps of a SharedSync ---

  String dirName() {
    return id.dirName();
  }

  int separateSyncs() {
    return files.size() + smallFiles.size() + (syncsDirectory() ? 1 : 0) + (isFirst() ? 1 : 0);
  }

  /**
   * Completes the changes that the syncs would wait for. Returns false if a sync of {@code logDir}
   * cannot stand for them, as for a truncation, whose steps need syncs in between.
   */
  synchronized boolean prepareToShare(Directory logDir) {
    if (synced
        || failure != null
        || truncation != null
        || isEmpty()
        || (previous != null && !previous.isSynced())
        || !dir.path().equals(logDir.directory(dirName()).path())) {
      return false;
    }
    try {
      if (syncsMoreThanSegments()) {
        dir.settle();
      }
      return true;
    } catch (IOException e) {
      return false; // the flush meets the same failure
    }
  }

  private synchronized boolean isSynced() {
    return synced;
  }

  /** If a mark ends, call this only once its segment is synced. */
  synchronized void changeMarksToShare() {
    try {
      if (!synced && failure == null) {
        changeMarks();
      }
    } catch (IOException e) {
      failure = e;
    }
  }

  synchronized void onSharedSync() {
    if (failure == null) {
      synced = true;
      previous = null;
    }
  }

  // --- on the shard ---

  /** Runs on the shard, exactly once, after the sync or its failure. */
  void finish() throws IOException {
    done = true;
    for (Segment segment : segments) {
      segment.unpin();
    }
  }

  /** Marks the segments dirty again, because a truncation has invalidated this flush. */
  void invalidate() {
    for (Segment segment : segments) {
      segment.markDirty();
    }
  }
}
