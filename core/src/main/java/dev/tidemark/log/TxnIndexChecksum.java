package dev.tidemark.log;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file with the size and CRC of a transaction index. The index has no checksum of its own, and a
 * missing entry would expose aborted records as committed.
 *
 * <p>While the index is growing, this file is either empty or has one extra byte, so that it never
 * passes as a final checksum. Its running checksum covers all but the newest entries, so sealing
 * the segment has to read only those. The file is never synced: if it is stale or torn, recovery
 * rebuilds the index from the segment, which only costs time.
 */
final class TxnIndexChecksum {
  private static final Logger LOG = LoggerFactory.getLogger(TxnIndexChecksum.class);
  private static final String PREFIX = FileNames.TIDEMARK_PREFIX + "txnindex-";
  private static final int READ_BYTES = 64 << 10;
  private static final int SEALED_BYTES = Long.BYTES + Integer.BYTES;

  /**
   * The number of entries by which the checksum may lag behind the index. That many entries fit
   * into {@link #READ_BYTES}.
   */
  static final int MAX_LAG_ENTRIES = 1_024;

  /** The CRC-32C polynomial, bit-reversed. */
  private static final int POLYNOMIAL = 0x82f63b78;

  /** The CRC-32C of an index's first bytes. */
  record Sum(long bytes, int crc) {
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

    ByteBuffer encode(boolean growing) {
      return ByteBuffer.allocate(SEALED_BYTES + (growing ? 1 : 0))
          .putLong(bytes)
          .putInt(crc)
          .clear();
    }
  }

  private TxnIndexChecksum() {}

  private static String name(long baseOffset) {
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
  static void startRebuild(Directory dir, long baseOffset) throws IOException {
    try (LogFile file = dir.open(name(baseOffset), Directory.OpenMode.READ_WRITE)) {
      file.truncate(0);
      file.sync();
    }
    dir.sync();
  }

  /** Extends the checksum over the new entries of a growing index. */
  static void catchUp(Directory dir, long baseOffset) {
    record(dir, baseOffset, null, true);
  }

  /**
   * Discards a checksum that covers truncated entries, since the index may grow back to its old
   * size with different entries. Call after the index was truncated.
   */
  static void onTruncated(Directory dir, long baseOffset) {
    try {
      if (dir.exists(name(baseOffset))) {
        try (LogFile file = dir.open(name(baseOffset), Directory.OpenMode.READ_WRITE)) {
          if (stored(file).bytes() > dir.size(FileNames.of(baseOffset, FileNames.TXN_INDEX))) {
            file.truncate(0);
          }
        }
      }
    } catch (IOException e) {
      warn(dir, e);
    }
  }

  static void delete(Directory dir, long baseOffset) throws IOException {
    dir.delete(name(baseOffset));
  }

  /** Writes the final checksum, if the segment has an index. A failure is only logged. */
  static void update(Directory dir, long baseOffset) {
    record(dir, baseOffset, null, false);
  }

  /** Writes a final checksum that was computed in the background. */
  static void update(Directory dir, long baseOffset, Sum sum) {
    record(dir, baseOffset, sum, false);
  }

  private static void record(Directory dir, long baseOffset, @Nullable Sum known, boolean growing) {
    try {
      if (dir.exists(FileNames.of(baseOffset, FileNames.TXN_INDEX))) {
        try (LogFile file = dir.open(name(baseOffset), Directory.OpenMode.READ_WRITE)) {
          Sum sum = known == null ? resume(dir, baseOffset, stored(file)) : known;
          file.write(sum.encode(growing), 0);
          if (!growing && file.size() > SEALED_BYTES) {
            file.truncate(SEALED_BYTES);
          }
        }
      }
    } catch (IOException e) {
      warn(dir, e);
    }
  }

  private static Sum stored(LogFile file) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(SEALED_BYTES);
    return file.read(bytes, 0) < SEALED_BYTES
        ? Sum.EMPTY
        : new Sum(bytes.getLong(0), bytes.getInt(Long.BYTES));
  }

  /**
   * Extends {@code earlier} to the end of the index, or reads the whole index if that is not
   * possible.
   */
  private static Sum resume(Directory dir, long baseOffset, Sum earlier) throws IOException {
    String index = FileNames.of(baseOffset, FileNames.TXN_INDEX);
    long lag = dir.size(index) - earlier.bytes();
    if (earlier.bytes() <= 0 || lag < 0 || lag > READ_BYTES) {
      return compute(dir, baseOffset);
    }
    try (LogFile file = dir.open(index, Directory.OpenMode.READ)) {
      ByteBuffer newest = ByteBuffer.allocate((int) lag);
      file.read(newest, earlier.bytes());
      return earlier.plus(newest.flip());
    }
  }

  /**
   * Whether the stored checksum does not match the index. False if there is none, as in logs of
   * earlier releases.
   */
  static boolean mismatches(Directory dir, long baseOffset) throws IOException {
    return dir.exists(name(baseOffset))
        && !ByteBuffer.wrap(dir.readAll(name(baseOffset)))
            .equals(compute(dir, baseOffset).encode(false));
  }

  /** The base offsets of the segments whose index has a missing or mismatched checksum. */
  static List<Long> unverified(Directory dir, List<String> names) throws IOException {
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
  static void updateAll(LogState state) {
    try {
      for (long baseOffset : unverified(state.dir, state.dir.list())) {
        if (state.dir.exists(FileNames.of(baseOffset, FileNames.TXN_INDEX))) {
          update(state.dir, baseOffset, compute(state.dir, baseOffset));
        } else {
          delete(state.dir, baseOffset);
        }
      }
    } catch (IOException e) {
      warn(state.dir, e);
    }
  }

  private static void warn(Directory dir, IOException e) {
    LOG.warn(
        "Damage to a transaction index in {} may go unnoticed at the next start: {}",
        dir.path(),
        e.getMessage());
  }

  /** Reads the whole index. */
  static Sum compute(Directory dir, long baseOffset) throws IOException {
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
