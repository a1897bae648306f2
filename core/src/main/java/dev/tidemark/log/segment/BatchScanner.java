package dev.tidemark.log.segment;

import dev.tidemark.env.LogFile;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.protocol.batch.BatchHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the batches of a file, starting at a batch boundary. Reads only headers unless
 * {@link #loadBatch} is called. Stops at the first incomplete or invalid batch, and {@link #fault}
 * gives the reason.
 *
 * <p>Only recovery and repair, which expect damage, use this class directly. All other readers use
 * a {@link BatchCursor}.
 */
public sealed class BatchScanner permits BatchCursor {
  /** The read size for the few batches between two index entries. */
  public static final int SHORT_SCAN_BYTES = 4096;

  /** The read size for scans of whole segments. */
  public static final int LONG_SCAN_BYTES = 1 << 18;

  private final LogFile file;
  private final long end;
  private final BatchHeader header = new BatchHeader();
  private ByteBuffer buffer;
  private long bufferStart;
  private long position;
  private long nextPosition;
  private @Nullable String fault;
  private boolean isTorn;

  public BatchScanner(LogFile file, long position, long end, int readBytes) {
    this(file, position, end, bufferFor(end - position, readBytes));
  }

  BatchScanner(LogFile file, long position, long end, ByteBuffer buffer) {
    this.file = file;
    this.nextPosition = position;
    this.position = position;
    this.end = end;
    this.buffer = buffer.limit(0);
    this.bufferStart = position;
  }

  static ByteBuffer bufferFor(long remainingBytes, int readBytes) {
    return ByteBuffer.allocate((int) Math.min(readBytes, Math.max(remainingBytes, 0)));
  }

  /** Advances to the next batch. Returns false at the end or at a fault. */
  public boolean next() throws IOException {
    position = nextPosition;
    if (position >= end) {
      return false;
    }
    if (end - position < BatchHeader.SIZE) {
      isTorn = true;
      return fail("ends within a batch header");
    }
    int at = load(BatchHeader.SIZE);
    header.wrap(buffer, at);
    long size = header.sizeInBytes();
    if (size < BatchHeader.SIZE || header.magic() != BatchHeader.MAGIC_V2) {
      return fail(
          "has an invalid batch header (length " + size + ", magic " + header.magic() + ")");
    }
    if (position + size > end) {
      isTorn = true;
      return fail("ends within a batch of " + size + " bytes");
    }
    nextPosition = position + size;
    return true;
  }

  /** Loads the entire current batch into {@link #buffer}, at the header's position. */
  public void loadBatch() throws IOException {
    int at = load((int) header.sizeInBytes());
    header.wrap(buffer, at);
  }

  /**
   * Verifies the current batch's CRC. A large batch is read in chunks, since its length may be
   * corrupt.
   */
  public boolean crcMatches() throws IOException {
    if (header.sizeInBytes() <= buffer.capacity()) {
      loadBatch();
      return header.crcMatches();
    }
    int stored = header.crc();
    CRC32C crc = new CRC32C();
    long at = position + BatchHeader.CRC_COVERS_FROM;
    while (at < nextPosition) {
      buffer.clear().limit((int) Math.min(buffer.capacity(), nextPosition - at));
      int read = file.read(buffer, at);
      if (read <= 0) {
        throw CorruptLogException.ofLoss(
            "%s ends at %d bytes, within a batch".formatted(file.path(), at));
      }
      at += read;
      crc.update(buffer.flip());
    }
    buffer.limit(0);
    header.wrap(buffer, load(BatchHeader.SIZE));
    return stored == (int) crc.getValue();
  }

  private int load(int bytes) throws IOException {
    long at = position - bufferStart;
    if (at + bytes > buffer.limit()) {
      if (buffer.capacity() < bytes) {
        buffer = ByteBuffer.allocate(bytes);
      }
      buffer.clear().limit((int) Math.min(buffer.capacity(), end - position));
      int read = file.read(buffer, position);
      if (read < bytes) {
        throw CorruptLogException.ofLoss(
            "%s has %d bytes instead of %d: the file was truncated externally or by a disk fault"
                .formatted(file.path(), position + Math.max(read, 0), end));
      }
      buffer.flip();
      bufferStart = position;
      at = 0;
    }
    return (int) at;
  }

  private boolean fail(String reason) {
    fault = reason;
    return false;
  }

  /**
   * Whether the buffer has all of the next batch, so that reading it leaves the buffer as it is.
   */
  public boolean isNextLoaded() {
    int at = (int) (nextPosition - bufferStart);
    return buffer.limit() - at >= BatchHeader.SIZE
        && new BatchHeader().wrap(buffer, at).sizeInBytes() <= buffer.limit() - at;
  }

  String path() {
    return file.path();
  }

  public BatchHeader header() {
    return header;
  }

  public ByteBuffer buffer() {
    return buffer;
  }

  /**
   * The position of the current batch; after {@link #next} returned false, where the scan stopped.
   */
  public long position() {
    return position;
  }

  public long nextPosition() {
    return nextPosition;
  }

  /** Why no valid batch starts at {@link #position}, or null. */
  public @Nullable String fault() {
    return fault;
  }

  /** Whether the fault is that the data ends inside a batch. */
  public boolean isTorn() {
    return isTorn;
  }
}
