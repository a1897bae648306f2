package dev.tidemark.log.journal;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.env.Probe;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.protocol.batch.BatchHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes journal entries into the segment of one {@code JournalMark}. Adjacent entries are joined,
 * because a write to part of a page that is not cached has to read that page first. Blocks.
 */
final class JournalTarget {
  private static final Logger LOG = LoggerFactory.getLogger(JournalTarget.class);

  private final Directory partition;
  private final String segment;
  private final long foundBytes;
  private final long foundModifiedMs;
  private final LogFile file;
  private final long recoveryPoint;
  private final List<byte[]> pending = new ArrayList<>();
  private long fileBytes;
  private long pendingStart;
  private int pendingBytes;
  private long endOffset;

  private JournalTarget(Directory partition, String segment, long recoveryPoint)
      throws IOException {
    this.partition = partition;
    this.segment = segment;
    this.recoveryPoint = recoveryPoint;
    this.foundBytes = partition.size(segment);
    this.foundModifiedMs = partition.lastModifiedMs(segment);
    this.fileBytes = foundBytes;
    this.file = partition.open(segment, Directory.OpenMode.READ_WRITE);
  }

  /** Returns null if the entry's mark has ended, or its segment was deleted. */
  static @Nullable JournalTarget open(Directory partition, JournalEntry entry, long recoveryPoint)
      throws IOException {
    String segment = FileNames.of(entry.segmentBaseOffset(), FileNames.LOG);
    if (!partition.exists(MarkFiles.fileName(entry.token())) || !partition.exists(segment)) {
      Probe.JOURNAL_ENTRY_OUTDATED.reached();
      return null;
    }
    return new JournalTarget(partition, segment, recoveryPoint);
  }

  /**
   * Whether the segment has lost bytes that were synced, which no power loss explains. Batches that
   * were synced without the journal may then be missing too, after the last entry.
   */
  boolean isShortened(JournalEntry entry, ByteBuffer batches) {
    long present = fileBytes - entry.position();
    if (present < 0 || present >= entry.length()) {
      return present < 0;
    }
    BatchHeader firstMissing = new BatchHeader().wrap(batches, batches.position());
    while (firstMissing.position() - batches.position() + firstMissing.sizeInBytes() <= present) {
      firstMissing.wrap(batches, (int) (firstMissing.position() + firstMissing.sizeInBytes()));
    }
    return firstMissing.baseOffset() < recoveryPoint;
  }

  /** Buffers an entry, unless earlier bytes are missing. */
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
    endOffset = entry.endOffset();
  }

  /** The end offset of the last entry that was not skipped, or 0. */
  long endOffset() {
    return endOffset;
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
    if (!pending.isEmpty() && fileBytes == foundBytes) {
      restoreFileTime();
    }
    pending.clear();
    pendingBytes = 0;
  }

  /** The file's time tells when its records arrived, and the broker may have been down for days. */
  private void restoreFileTime() {
    try {
      partition.setLastModifiedMs(segment, foundModifiedMs);
    } catch (IOException e) {
      LOG.warn("{}; its records stay for their retention from now on", e.getMessage());
    }
  }

  private void write(ByteBuffer joined) throws IOException {
    int bytes = joined.position();
    file.write(joined.flip(), pendingStart);
    pendingStart += bytes;
    joined.clear();
  }

  void sync() throws IOException {
    file.sync();
  }

  void close() throws IOException {
    pending.clear();
    file.close();
  }
}
