package dev.tidemark.log;

import static dev.tidemark.log.journal.JournalFormat.BLOCK_BYTES;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.journal.JournalFormat;
import dev.tidemark.log.journal.JournalFormat.Frame;
import dev.tidemark.log.journal.JournalFormat.MinSize;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes one journal file. The file grows in steps of zeros and is then overwritten, so that most
 * syncs need not write the file system's metadata. Used by one background queue; methods block.
 */
public final class JournalWriter {
  private static final int MAX_GROWTH_BYTES = 1 << 20;

  private final Directory logDir;
  private final String name;
  private final long fileId;
  private final long capacityBytes;
  private ByteBuffer buffer = ByteBuffer.allocate(0);
  private @Nullable LogFile file;
  private long syncedFileBytes = MinSize.END;

  private JournalWriter(Directory logDir, String name, long fileId, long capacityBytes) {
    this.logDir = logDir;
    this.name = name;
    this.fileId = fileId;
    this.capacityBytes = capacityBytes;
  }

  /** Durably creates the empty journal file with this index, of {@code files} in all. */
  public static JournalWriter create(
      Directory logDir, int index, int files, long fileId, long maxBytes) throws IOException {
    String name = JournalFormat.FILE_PREFIX + index;
    ByteBuffer start = ByteBuffer.allocate(MinSize.END);
    start.put(new JournalFormat.Header(fileId, files).encode()).put(MinSize.EMPTY.encode());
    logDir.writeAtomically(name, start.array());
    long blocks = Math.max(JournalRing.MIN_BLOCKS + 1, maxBytes / BLOCK_BYTES);
    return new JournalWriter(logDir, name, fileId, blocks * BLOCK_BYTES);
  }

  long capacityBytes() {
    return capacityBytes;
  }

  /** Throws if the file is missing, as it is while the disk is unmounted. */
  void requireExists() throws IOException {
    if (!logDir.exists(name)) {
      throw new IOException(logDir.path() + "/" + name + " is missing");
    }
  }

  /**
   * Writes and syncs a group's frames. After a failure, the same positions may be written again.
   */
  void write(JournalRing.Group group) throws IOException {
    try {
      LogFile target = open();
      long end = group.slots().stream().mapToLong(JournalRing.Slot::endPosition).max().orElse(0);
      long fileBytes = end > syncedFileBytes ? grow(target, end) : syncedFileBytes;
      long number = group.firstNumber();
      for (JournalRing.Slot slot : group.slots()) {
        target.write(encode(slot, number++, group), slot.position);
      }
      target.sync();
      syncedFileBytes = fileBytes;
    } catch (IOException e) {
      try {
        close(); // the disk may come back as another mount
      } catch (IOException alsoFailed) {
        e.addSuppressed(alsoFailed);
      }
      throw e;
    }
  }

  private LogFile open() throws IOException {
    if (file == null) {
      requireExists();
      file = logDir.open(name, Directory.OpenMode.READ_WRITE);
    }
    return file;
  }

  private ByteBuffer encode(JournalRing.Slot slot, long number, JournalRing.Group group) {
    int paddedBytes = JournalFormat.alignedUp(slot.bytes);
    ByteBuffer frame = buffer(paddedBytes).position(Frame.BYTES);
    List<JournalCopy> copies = slot.copies;
    copies.forEach(copy -> copy.addTo(frame));
    new Frame(frame.position(), number, group.firstNeeded(), group.firstNumber())
        .seal(frame, fileId);
    return fillWithZeros(frame);
  }

  /** A direct buffer, which spares the JDK a copy in each read and write. */
  private ByteBuffer buffer(int bytes) {
    if (buffer.capacity() < bytes) {
      buffer = ByteBuffer.allocateDirect(Integer.highestOneBit(bytes - 1) * 2);
    }
    return buffer.clear().limit(bytes);
  }

  private static ByteBuffer fillWithZeros(ByteBuffer bytes) {
    while (bytes.remaining() >= Long.BYTES) {
      bytes.putLong(0);
    }
    while (bytes.hasRemaining()) {
      bytes.put((byte) 0);
    }
    return bytes.flip();
  }

  /** Fills the file with zeros to well beyond {@code end}, and returns its new size. */
  private long grow(LogFile target, long end) throws IOException {
    long size = Math.min(capacityBytes, end + Math.min(end, MAX_GROWTH_BYTES));
    for (long from = syncedFileBytes; from < size; from += MAX_GROWTH_BYTES) {
      target.write(fillWithZeros(buffer((int) Math.min(MAX_GROWTH_BYTES, size - from))), from);
    }
    target.sync();
    new MinSize(size).writeTo(target);
    return size;
  }

  void close() throws IOException {
    LogFile open = file;
    file = null;
    if (open != null) {
      open.close();
    }
  }
}
