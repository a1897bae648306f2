package dev.tidemark.cli.backup.store;

import dev.tidemark.protocol.batch.BatchHeader;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * The first {@code bytes} of a file of record batches. A later backup may append to the file, and
 * never changes those bytes.
 *
 * @param checksum a CRC-32C chained over the batch headers, which hold the CRCs of the records
 * @param lastHeader the CRC-32C of the last header, which shows whether a log still has that batch
 * @param oldestMs the lowest max timestamp of a batch; {@link Long#MAX_VALUE} if none has one
 * @param transactional whether any batch is
 */
public record Chunk(
    String file,
    long startOffset,
    long endOffset,
    long bytes,
    int checksum,
    int lastHeader,
    long oldestMs,
    boolean transactional) {
  /** A file of this size gets no more batches. */
  static final long FULL_BYTES = 64 << 20;

  private static final Pattern FILE = Pattern.compile("\\d+-[0-9a-f-]+[.]log");

  public Chunk {
    if (!isFileName(file)) {
      throw new IllegalArgumentException(file + " is not the name of a file of batches");
    }
  }

  static boolean isFileName(String name) {
    return FILE.matcher(name).matches();
  }

  /** The start of a file with a new name. */
  static Chunk empty(long startOffset) {
    return empty(startOffset + "-" + UUID.randomUUID() + ".log", startOffset);
  }

  private static Chunk empty(String file, long startOffset) {
    return new Chunk(file, startOffset, startOffset, 0, 0, 0, Long.MAX_VALUE, false);
  }

  /** The start of this chunk's file. */
  Chunk start() {
    return empty(file, startOffset);
  }

  public static long bytesOf(List<Chunk> chunks) {
    return chunks.stream().mapToLong(Chunk::bytes).sum();
  }

  /** Whether this is the chunk's last batch, unchanged. */
  public boolean endsWith(ByteBuffer batch) {
    return lastHeader == crcOfHeader(batch);
  }

  static int crcOfHeader(ByteBuffer batch) {
    CRC32C crc = new CRC32C();
    crc.update(batch.slice(0, BatchHeader.SIZE));
    return (int) crc.getValue();
  }

  /** Sums up a chunk, batch by batch. */
  static final class Builder {
    private final Chunk prefix;
    private final BatchHeader header = new BatchHeader();
    private long endOffset;
    private long bytes;
    private int checksum;
    private int lastHeader;
    private long oldestMs;
    private boolean transactional;

    Builder(Chunk prefix) {
      this.prefix = prefix;
      endOffset = prefix.endOffset;
      bytes = prefix.bytes;
      checksum = prefix.checksum;
      lastHeader = prefix.lastHeader;
      oldestMs = prefix.oldestMs;
      transactional = prefix.transactional;
    }

    void add(ByteBuffer batch) {
      header.wrap(batch, 0);
      endOffset = header.lastOffset() + 1;
      bytes += batch.limit();
      lastHeader = crcOfHeader(batch);
      CRC32C chain = new CRC32C();
      chain.update(ByteBuffer.allocate(Long.BYTES).putInt(checksum).putInt(lastHeader).flip());
      checksum = (int) chain.getValue();
      if (header.maxTimestampMs() >= 0) {
        oldestMs = Math.min(oldestMs, header.maxTimestampMs());
      }
      transactional |= header.isTransactional();
    }

    long bytes() {
      return bytes;
    }

    Chunk build() {
      return new Chunk(
          prefix.file,
          prefix.startOffset,
          endOffset,
          bytes,
          checksum,
          lastHeader,
          oldestMs,
          transactional);
    }
  }
}
