package dev.tidemark.log;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.JournaledAppends.MarkChange;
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
  private final Directory dir;
  private final List<String> smallFiles;
  private final boolean namesChanged;
  private final @Nullable TruncationStep truncation;
  private final MarkChange marks;
  private Runnable onFileSynced = () -> {};
  private @Nullable LogFlush previous;
  private boolean done;
  private boolean synced;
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
      Directory dir,
      List<String> smallFiles,
      boolean namesChanged) {
    this.previous = previous;
    this.truncation = truncation;
    this.marks = marks;
    this.endOffset = endOffset;
    this.recoveryPoint = recoveryPoint;
    this.segments = segments;
    this.files = files;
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
    if (namesChanged || marks.changesFiles()) {
      dir.sync();
    }
  }

  private void syncSegments() throws IOException {
    for (LogFile file : files) {
      file.sync();
      onFileSynced.run();
    }
  }

  /** Call once the segment of the ended mark is synced. */
  private void changeMarks() throws IOException {
    if (marks.started() != null) {
      MarkFiles.create(dir, marks.started().token);
    } else if (marks.ended() != null) {
      MarkFiles.end(dir, marks.ended().fileName());
    }
  }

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
