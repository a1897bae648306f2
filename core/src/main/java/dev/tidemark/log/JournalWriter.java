package dev.tidemark.log;

import static dev.tidemark.log.journal.JournalFormat.BLOCK_BYTES;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.journal.JournalFormat;
import dev.tidemark.log.journal.JournalFormat.Frame;
import dev.tidemark.log.journal.JournalFormat.MinSize;
import dev.tidemark.shard.Failures;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Writes one journal file. The file grows in steps of zeros and is then overwritten, so that most
 * syncs need not write the file system's metadata. Used by one background queue, in which methods
 * block. The shard reads its sizes, and plans to shrink it while no write is queued.
 */
public final class JournalWriter {
  private static final int MAX_GROWTH_BYTES = 1 << 20;

  /** A log directory's journals take no more than this fraction of what records could use. */
  private static final int SPACE_FRACTION = 16;

  private static final long NO_SHRINK = Long.MAX_VALUE;

  private final Directory logDir;
  private final String name;
  private final long fileId;
  private final int files;
  private final long capacityBytes;
  private final AtomicLong shrinkToBytes = new AtomicLong(NO_SHRINK);
  private ByteBuffer buffer = ByteBuffer.allocate(0);
  private @Nullable LogFile file;
  private volatile long syncedFileBytes = MinSize.END;
  private volatile long limitBytes;

  private JournalWriter(Directory logDir, String name, long fileId, int files, long capacityBytes) {
    this.logDir = logDir;
    this.name = name;
    this.fileId = fileId;
    this.files = files;
    this.capacityBytes = capacityBytes;
    this.limitBytes = capacityBytes;
  }

  /**
   * Durably creates the empty journal file with this index.
   *
   * @param maxBytes the limit for all {@code files} together
   */
  public static JournalWriter create(
      Directory logDir, int index, int files, long fileId, long maxBytes) throws IOException {
    String name = JournalFormat.FILE_PREFIX + index;
    ByteBuffer start = ByteBuffer.allocate(MinSize.END);
    start.put(new JournalFormat.Header(fileId, files).encode()).put(MinSize.EMPTY.encode());
    logDir.writeAtomically(name, start.array());
    long fileBytes = Math.min(maxBytes, logDir.totalBytes() / SPACE_FRACTION) / files;
    long blocks = Math.max(JournalSpace.MIN_BLOCKS + 1, fileBytes / BLOCK_BYTES);
    return new JournalWriter(logDir, name, fileId, files, blocks * BLOCK_BYTES);
  }

  long capacityBytes() {
    return capacityBytes;
  }

  long fileBytes() {
    return syncedFileBytes;
  }

  /** The size that the file may have, as of the last {@link #measure}. */
  long limitBytes() {
    return limitBytes;
  }

  /** Updates and returns the limit, which falls to nothing as the disk fills. */
  long measure() throws IOException {
    long shareBytes =
        logDir.usableBytes() / files / SPACE_FRACTION + syncedFileBytes / SPACE_FRACTION;
    limitBytes = Math.min(capacityBytes, shareBytes / BLOCK_BYTES * BLOCK_BYTES);
    return limitBytes;
  }

  /** No frame is written until {@link #shrink} has succeeded, so none meets what it removes. */
  void planShrink(long bytes) {
    shrinkToBytes.accumulateAndGet(Math.max(bytes, MinSize.END), Math::min);
  }

  /** Returns whether that was planned. */
  boolean shrink() throws IOException {
    long bytes = shrinkToBytes.get();
    if (bytes == NO_SHRINK) {
      return false;
    }
    Failures.runOrUndo(
        () -> {
          syncedFileBytes = Math.min(syncedFileBytes, bytes);
          new MinSize(syncedFileBytes).shorten(open());
        },
        this::close);
    shrinkToBytes.compareAndSet(bytes, NO_SHRINK);
    return true;
  }

  /** Throws if the file is missing, as it is while the disk is unmounted. */
  void requireExists() throws IOException {
    if (!logDir.exists(name)) {
      throw new IOException(logDir.path() + "/" + name + " is missing");
    }
  }

  /**
   * Writes and syncs a group's frames. Returns false instead if the disk has too little space left.
   * After a failure, the same positions may be written again.
   */
  boolean write(JournalSpace.Group group) throws IOException {
    boolean _ = shrink();
    // Closing helps if the disk comes back as another mount.
    return Failures.getOrUndo(() -> writeTo(open(), group), this::close);
  }

  private boolean writeTo(LogFile target, JournalSpace.Group group) throws IOException {
    long end = 0;
    for (JournalSpace.Slot slot : group.slots()) {
      end = Math.max(end, slot.endPosition());
    }
    if (end > syncedFileBytes && end > measure()) {
      return false;
    }
    long fileBytes = end > syncedFileBytes ? grow(target, end) : syncedFileBytes;
    long number = group.firstNumber();
    for (JournalSpace.Slot slot : group.slots()) {
      target.write(encode(slot, number++, group), slot.position);
    }
    target.sync();
    syncedFileBytes = fileBytes;
    return true;
  }

  private LogFile open() throws IOException {
    if (file == null) {
      requireExists();
      file = logDir.open(name, Directory.OpenMode.READ_WRITE);
    }
    return file;
  }

  private ByteBuffer encode(JournalSpace.Slot slot, long number, JournalSpace.Group group) {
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
    long size = Math.min(limitBytes, end + Math.min(end, MAX_GROWTH_BYTES));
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
