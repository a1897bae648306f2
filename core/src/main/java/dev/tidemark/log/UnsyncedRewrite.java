package dev.tidemark.log;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Rewrites the unsynced end of a log in place after a failed sync. The kernel reports a failed page
 * write once and then marks the page clean ("fsyncgate", 2018). Later syncs succeed without writing
 * the page, even in the next process, which can still read it. Only a new write makes the page
 * dirty again. Indexes need no rewrite, because recovery rebuilds them.
 */
final class UnsyncedRewrite {
  private static final int MIN_CHUNK_BYTES = 4096;
  private static final int CHUNK_BYTES = 1 << 20;

  private UnsyncedRewrite() {}

  /**
   * Rewrites and syncs every segment with data at or above the recovery point.
   *
   * @param from the position in the first such segment below which everything is synced
   */
  static void run(Directory dir, long recoveryPoint, long from) throws IOException {
    List<String> unsynced = new ArrayList<>();
    for (String name : dir.list()) {
      long base = FileNames.offsetIn(name, FileNames.LOG);
      if (base >= 0 && base <= recoveryPoint) {
        unsynced.clear();
      }
      if (base >= 0) {
        unsynced.add(name);
      }
    }
    ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES);
    if (recoveryPoint == 0) {
      rewriteTopicId(dir, chunk);
      dir.syncFile(FileNames.METADATA);
    }
    long position = from;
    for (String name : unsynced) {
      try (LogFile file = dir.open(name, OpenMode.READ_WRITE)) {
        rewrite(file, position, chunk);
        file.sync();
      }
      position = 0;
    }
  }

  /**
   * Rewrites the unsynced data of an open log. The next flush syncs it.
   *
   * @param syncedByReplay the offset up to which a replay of the journal has synced the log, or 0
   */
  static void run(LogState state, long syncedByReplay) throws IOException {
    long synced = Math.max(state.flushes.syncedEndOffset(), syncedByReplay);
    ByteBuffer chunk =
        ByteBuffer.allocate(Math.clamp(state.segments.sizeInBytes(), MIN_CHUNK_BYTES, CHUNK_BYTES));
    if (synced == 0 && state.logEndOffset() > 0) {
      rewriteTopicId(state.dir, chunk);
      state.unsynced.markWritten(FileNames.METADATA);
    }
    for (int i = 0; i < state.segments.count(); i++) {
      Segment segment = state.segments.get(i);
      if (segment.exists() && state.segments.endOffset(i, state.logEndOffset()) > synced) {
        int from = segment.baseOffset() >= synced ? 0 : segment.positionOf(synced);
        rewrite(segment.file(), from, chunk);
        segment.markDirty();
      }
    }
  }

  /** The sync that failed may have been the first, which includes this file. */
  private static void rewriteTopicId(Directory dir, ByteBuffer chunk) throws IOException {
    if (dir.exists(FileNames.METADATA)) {
      try (LogFile file = dir.open(FileNames.METADATA, OpenMode.READ_WRITE)) {
        rewrite(file, 0, chunk);
      }
    }
  }

  private static void rewrite(LogFile file, long from, ByteBuffer chunk) throws IOException {
    long position = from;
    int read = file.read(chunk.clear(), position);
    while (read > 0) {
      file.write(chunk.flip(), position);
      position += read;
      read = file.read(chunk.clear(), position);
    }
  }
}
