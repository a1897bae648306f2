package dev.tidemark.log.segment;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.segment.TxnIndexChecksum.Sum;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * What a transaction index must contain: its size, and a CRC for each block of entries. It stays in
 * memory while the file is closed, so that each read can be verified. Immutable.
 */
public final class TxnIndexSums {
  static final int BLOCK_BYTES = 120 * TxnIndex.ENTRY_BYTES;
  public static final TxnIndexSums EMPTY = new TxnIndexSums(new int[0], Sum.EMPTY, Sum.EMPTY, -1);

  /** Stands for an index that must be rebuilt. No file matches its checksum. */
  public static final TxnIndexSums DAMAGED =
      new TxnIndexSums(new int[0], Sum.EMPTY, new Sum(-1, 0), -1);

  /** Two for each full block: its own CRC, and that of the file up to its end. */
  private final int[] crcs;

  private final Sum partialBlock;
  private final Sum whole;
  private final long maxMarkerOffset;

  private TxnIndexSums(int[] crcs, Sum partialBlock, Sum whole, long maxMarkerOffset) {
    this.crcs = crcs;
    this.partialBlock = partialBlock;
    this.whole = whole;
    this.maxMarkerOffset = maxMarkerOffset;
  }

  /** Reads the whole entries of an index, which need not exist. Blocks. */
  static TxnIndexSums read(Directory dir, String name) throws IOException {
    if (!dir.exists(name)) {
      return EMPTY;
    }
    try (LogFile file = dir.open(name, Directory.OpenMode.READ)) {
      long bytes = file.size() / TxnIndex.ENTRY_BYTES * TxnIndex.ENTRY_BYTES;
      int[] crcs = new int[2 * (int) (bytes / BLOCK_BYTES)];
      CRC32C whole = new CRC32C();
      Sum partialBlock = Sum.EMPTY;
      long maxMarkerOffset = -1;
      ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES);
      for (int i = 0; (long) i * BLOCK_BYTES < bytes; i++) {
        long position = (long) i * BLOCK_BYTES;
        int length = (int) Math.min(BLOCK_BYTES, bytes - position);
        if (file.read(block.clear().limit(length), position) < length) {
          return DAMAGED;
        }
        whole.update(block.flip().duplicate());
        maxMarkerOffset = TxnIndex.lastMarkerOffsetIn(block);
        if (length == BLOCK_BYTES) {
          crcs[2 * i] = crcOf(block);
          crcs[2 * i + 1] = (int) whole.getValue();
        } else {
          partialBlock = new Sum(length, crcOf(block));
        }
      }
      return new TxnIndexSums(
          crcs, partialBlock, new Sum(bytes, (int) whole.getValue()), maxMarkerOffset);
    }
  }

  private static int crcOf(ByteBuffer bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.duplicate());
    return (int) crc.getValue();
  }

  public boolean isDamaged() {
    return whole.bytes() < 0;
  }

  public Sum whole() {
    return whole;
  }

  public long bytes() {
    return Math.max(0, whole.bytes());
  }

  int blocks() {
    return crcs.length / 2 + (partialBlock.bytes() > 0 ? 1 : 0);
  }

  int bytesIn(int block) {
    return 2 * block < crcs.length ? BLOCK_BYTES : (int) partialBlock.bytes();
  }

  /** No entry has a marker above this offset. */
  long maxMarkerOffset() {
    return maxMarkerOffset;
  }

  boolean matches(int block, ByteBuffer entries) {
    return entries.remaining() == bytesIn(block)
        && crcOf(entries) == (2 * block < crcs.length ? crcs[2 * block] : partialBlock.crc());
  }

  /** The sums after an append of entries, which must not cross the end of a block. */
  TxnIndexSums plus(ByteBuffer entries) {
    if (!entries.hasRemaining()) {
      return this;
    }
    Sum block = partialBlock.plus(entries);
    Sum all = whole.plus(entries);
    long markerOffset = TxnIndex.lastMarkerOffsetIn(entries);
    if (block.bytes() < BLOCK_BYTES) {
      return new TxnIndexSums(crcs, block, all, markerOffset);
    }
    int[] more = Arrays.copyOf(crcs, crcs.length + 2);
    more[crcs.length] = block.crc();
    more[crcs.length + 1] = all.crc();
    return new TxnIndexSums(more, Sum.EMPTY, all, markerOffset);
  }

  /** The sums of the blocks before this one. */
  TxnIndexSums before(int block) {
    if (block == 0) {
      return EMPTY;
    }
    Sum kept = new Sum((long) block * BLOCK_BYTES, crcs[2 * block - 1]);
    return new TxnIndexSums(Arrays.copyOf(crcs, 2 * block), Sum.EMPTY, kept, maxMarkerOffset);
  }
}
