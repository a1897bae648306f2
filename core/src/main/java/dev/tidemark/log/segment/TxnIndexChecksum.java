package dev.tidemark.log.segment;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.file.FileNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file with the size and CRC of a transaction index. The index has no checksum of its own, and a
 * missing entry would expose aborted records as committed.
 *
 * <p>While the index is growing, this file is either empty or has one extra byte, so that it never
 * passes as a final checksum. The checksum comes from the {@link TxnIndexSums} in memory, so it
 * never confirms a file that was changed under a running broker. The file is synced with the next
 * flush: if it is stale or torn, the index is rebuilt from the segment, which only costs time.
 */
public final class TxnIndexChecksum {
  private static final Logger LOG = LoggerFactory.getLogger(TxnIndexChecksum.class);
  private static final String PREFIX = FileNames.TIDEMARK_PREFIX + "txnindex-";
  private static final int READ_BYTES = 64 << 10;
  private static final int SEALED_BYTES = Long.BYTES + Integer.BYTES;

  /** The CRC-32C polynomial, bit-reversed. */
  private static final int POLYNOMIAL = 0x82f63b78;

  /** The CRC-32C of an index's first bytes. */
  public record Sum(long bytes, int crc) {
    static final Sum EMPTY = new Sum(0, 0);

    /**
     * Extends the checksum over more bytes. The CRC is computed by hand because {@link CRC32C},
     * though faster, cannot resume from a stored value.
     */
    Sum plus(ByteBuffer more) {
      int register = ~crc;
      for (int i = more.position(); i < more.limit(); i++) {
        register ^= more.get(i) & 0xff;
        for (int bit = 0; bit < Byte.SIZE; bit++) {
          register = (register >>> 1) ^ (-(register & 1) & POLYNOMIAL);
        }
      }
      return new Sum(bytes + more.remaining(), ~register);
    }

    ByteBuffer encode() {
      return ByteBuffer.allocate(SEALED_BYTES).putLong(bytes).putInt(crc).clear();
    }
  }

  private TxnIndexChecksum() {}

  public static String name(long baseOffset) {
    return SegmentMarkers.name(PREFIX, baseOffset);
  }

  /**
   * Marks the checksum as not final. Call before the index grows, since the old checksum would
   * otherwise match an index that has lost its new entries.
   */
  static void markGrowing(Directory dir, long baseOffset) throws IOException {
    try (LogFile file = dir.open(name(baseOffset), Directory.OpenMode.READ_WRITE)) {
      if (file.size() == SEALED_BYTES) {
        file.write(ByteBuffer.allocate(1), SEALED_BYTES);
      }
    }
  }

  /**
   * Durably invalidates the checksum. Call before recovery empties the index of a synced segment:
   * if that recovery is interrupted, a missing or stale checksum could make the next startup trust
   * the partial index. Blocks.
   */
  public static void startRebuild(Directory dir, long baseOffset) throws IOException {
    try (LogFile file = dir.open(name(baseOffset), Directory.OpenMode.READ_WRITE)) {
      file.truncate(0);
      file.sync();
    }
    dir.sync();
  }

  static void delete(Directory dir, long baseOffset) throws IOException {
    dir.delete(name(baseOffset));
  }

  /** Writes the final checksum of an index, unless it was never loaded and so has not changed. */
  public static void seal(Directory dir, long baseOffset, @Nullable TxnIndexSums sums) {
    if (sums != null) {
      update(dir, baseOffset, sums.whole());
    }
  }

  /** Writes the final checksum, if the segment has or needs an index. A failure is only logged. */
  public static void update(Directory dir, long baseOffset, Sum sum) {
    try {
      if (!sum.equals(Sum.EMPTY) || dir.exists(FileNames.of(baseOffset, FileNames.TXN_INDEX))) {
        try (LogFile file = dir.open(name(baseOffset), Directory.OpenMode.READ_WRITE)) {
          file.write(sum.encode(), 0);
          if (file.size() > SEALED_BYTES) {
            file.truncate(SEALED_BYTES);
          }
        }
      }
    } catch (IOException e) {
      warn(dir, e);
    }
  }

  /**
   * Whether the stored checksum does not match the index. False if there is none, as in logs of
   * earlier releases.
   */
  static boolean mismatches(Directory dir, long baseOffset) throws IOException {
    return dir.exists(name(baseOffset)) && contradicts(dir, baseOffset, compute(dir, baseOffset));
  }

  /** Like {@link #mismatches}, for an index that has been read. */
  static boolean contradicts(Directory dir, long baseOffset, Sum found) throws IOException {
    return dir.exists(name(baseOffset))
        && !ByteBuffer.wrap(dir.readAll(name(baseOffset))).equals(found.encode());
  }

  /** The base offsets of the segments whose index has a missing or mismatched checksum. */
  public static List<Long> unverified(Directory dir, List<String> names) throws IOException {
    NavigableSet<Long> recorded = SegmentMarkers.offsetsIn(names, PREFIX);
    List<Long> found = new ArrayList<>();
    for (String name : names) {
      long baseOffset = FileNames.offsetIn(name, FileNames.TXN_INDEX);
      if (baseOffset >= 0 && !recorded.contains(baseOffset)) {
        found.add(baseOffset);
      }
    }
    for (long baseOffset : recorded) {
      if (mismatches(dir, baseOffset)) {
        found.add(baseOffset);
      }
    }
    return found;
  }

  /**
   * Brings the checksums of all segments up to date. Call after recovery has filled the indexes.
   * Failures are only logged, so that the log can be opened on a full disk.
   */
  public static void updateAll(Directory dir) {
    try {
      for (long baseOffset : unverified(dir, dir.list())) {
        if (dir.exists(FileNames.of(baseOffset, FileNames.TXN_INDEX))) {
          update(dir, baseOffset, compute(dir, baseOffset));
          dir.syncFile(name(baseOffset));
        } else {
          delete(dir, baseOffset);
        }
      }
    } catch (IOException e) {
      warn(dir, e);
    }
  }

  /** Loads the sums of indexes that have just been checked, so that the shard need not. Blocks. */
  public static void loadSums(Directory dir, Segments segments, List<String> names) {
    Set<String> existing = new HashSet<>(names);
    try {
      for (int i = 0; i < segments.count(); i++) {
        Segment segment = segments.get(i);
        if (segment.txnSums() == null) {
          String name = FileNames.of(segment.baseOffset(), FileNames.TXN_INDEX);
          segment.setTxnSums(
              existing.contains(name) ? TxnIndexSums.read(dir, name) : TxnIndexSums.EMPTY);
        }
      }
    } catch (IOException e) {
      LOG.debug("The transaction indexes of {} are checked on first use", dir.path(), e);
    }
  }

  private static void warn(Directory dir, IOException e) {
    LOG.warn(
        "Damage to a transaction index in {} may go unnoticed at the next start: {}",
        dir.path(),
        e.getMessage());
  }

  /** Reads the whole index. */
  public static Sum compute(Directory dir, long baseOffset) throws IOException {
    String index = FileNames.of(baseOffset, FileNames.TXN_INDEX);
    CRC32C crc = new CRC32C();
    long bytes = 0;
    if (dir.exists(index)) {
      try (LogFile file = dir.open(index, Directory.OpenMode.READ)) {
        ByteBuffer buffer = ByteBuffer.allocate((int) Math.min(READ_BYTES, file.size()));
        while (file.read(buffer.clear(), bytes) > 0) {
          bytes += buffer.flip().remaining();
          crc.update(buffer);
        }
      }
    }
    return new Sum(bytes, (int) crc.getValue());
  }
}
