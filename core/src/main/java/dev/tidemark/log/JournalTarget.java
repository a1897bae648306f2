package dev.tidemark.log;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.env.Probe;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes journal entries into the segment of one {@link JournalMark}. Adjacent entries are joined,
 * because a write to part of a page that is not cached has to read that page first. Blocks.
 */
final class JournalTarget {
  private final LogFile file;
  private final List<byte[]> pending = new ArrayList<>();
  private long fileBytes;
  private long pendingStart;
  private int pendingBytes;

  private JournalTarget(LogFile file, long fileBytes) {
    this.file = file;
    this.fileBytes = fileBytes;
  }

  /** Returns null if the entry's mark has ended, or its segment was deleted. */
  static @Nullable JournalTarget open(Directory partition, JournalEntry entry) throws IOException {
    String segment = FileNames.of(entry.segmentBaseOffset(), FileNames.LOG);
    if (!partition.exists(JournalMark.fileName(entry.token())) || !partition.exists(segment)) {
      Probe.JOURNAL_ENTRY_OUTDATED.reached();
      return null;
    }
    long fileBytes = partition.size(segment);
    return new JournalTarget(partition.open(segment, Directory.OpenMode.READ_WRITE), fileBytes);
  }

  /** Buffers an entry, unless earlier bytes are missing. Recovery deals with such a segment. */
  void add(JournalEntry entry, ByteBuffer batches) throws IOException {
    if (entry.position() > fileBytes) {
      return;
    }
    if (entry.position() != pendingStart + pendingBytes) {
      writePending();
      pendingStart = entry.position();
    }
    byte[] copy = new byte[batches.remaining()];
    batches.get(copy);
    pending.add(copy);
    pendingBytes += copy.length;
    fileBytes = Math.max(fileBytes, pendingStart + pendingBytes);
  }

  void writePending() throws IOException {
    ByteBuffer joined = ByteBuffer.allocate(Math.min(pendingBytes, JournalFormat.MAX_FRAME_BYTES));
    for (byte[] batches : pending) {
      if (batches.length > joined.remaining()) {
        write(joined);
      }
      joined.put(batches);
    }
    if (joined.position() > 0) {
      write(joined);
    }
    pending.clear();
    pendingBytes = 0;
  }

  private void write(ByteBuffer joined) throws IOException {
    int bytes = joined.position();
    file.write(joined.flip(), pendingStart);
    pendingStart += bytes;
    joined.clear();
  }

  void sync() throws IOException {
    writePending();
    file.sync();
  }

  void close() throws IOException {
    pending.clear();
    file.close();
  }
}
