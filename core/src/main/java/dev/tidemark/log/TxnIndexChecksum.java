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
 * A file with the size and CRC of a transaction index. The index has no checksum of its own, and a missing entry would expose aborted records as committed.
 *
 * <p>While the index grows, this file is empty or has one extra byte, so that it validates nothing. It then covers all but the newest entries, and sealing the segment reads only those. The file is never synced: if it is stale or torn, recovery rebuilds the index from the segment, which only costs time.
 */
final class TxnIndexChecksum {
  private static final Logger LOG = LoggerFactory.getLogger(TxnIndexChecksum.class);
  private static final String PREFIX = FileNames.TIDEMARKS + "txnindex-";
  private static final int READ_BYTES = 64 << 10;
  private static final int SEALED_BYTES = Long.BYTES + Integer.BYTES;

  /** The number of entries by which the file may lag behind the index. They fit {@link #READ_BYTES}. */
  static final int MAX_LAG_ENTRIES = 1_024;

  /** The CRC-32C polynomial, bit-reversed. */
  private static final int POLYNOMIAL = 0x82f63b78;

  /** The CRC-32C of an index's first bytes. */
  record Sum(long bytes, int crc) {
    static final Sum EMPTY = new Sum(0, 0);

    /** {@link CRC32C} is faster, but cannot resume from a stored value. */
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

  /** Call before the index grows. The old checksum would otherwise validate an index that lost its new entries. */
  static void begin(Directory folder, long baseOffset) throws IOException {
    try (LogFile file = folder.open(name(baseOffset), Directory.OpenMode.READ_WRITE)) {
      if (file.size() == SEALED_BYTES) {
        file.write(ByteBuffer.allocate(1), SEALED_BYTES);
      }
    }
  }

  /** Call before recovery empties the index of a synced segment. With a missing or stale checksum, the next startup could trust the partial index of an interrupted recovery. Blocks. */
  static void beginRebuild(Directory folder, long baseOffset) throws IOException {
    try (LogFile file = folder.open(name(baseOffset), Directory.OpenMode.READ_WRITE)) {
      file.truncate(0);
      file.sync();
    }
    folder.sync();
  }

  /** Extends the checksum over the new entries of a growing index. */
  static void catchUp(Directory folder, long baseOffset) {
    record(folder, baseOffset, null, true);
  }

  /** Call after the index was truncated, since it may grow back to its old size with other entries. */
  static void onTruncated(Directory folder, long baseOffset) {
    try {
      if (folder.exists(name(baseOffset))) {
        try (LogFile file = folder.open(name(baseOffset), Directory.OpenMode.READ_WRITE)) {
          if (stored(file).bytes() > folder.size(FileNames.of(baseOffset, FileNames.TXN_INDEX))) {
            file.truncate(0);
          }
        }
      }
    } catch (IOException e) {
      warn(folder, e);
    }
  }

  static void delete(Directory folder, long baseOffset) throws IOException {
    folder.delete(name(baseOffset));
  }

  /** Writes the final checksum, if the segment has an index. A failure is only logged. */
  static void update(Directory folder, long baseOffset) {
    record(folder, baseOffset, null, false);
  }

  /** Writes a final checksum that was computed in the background. */
  static void update(Directory folder, long baseOffset, Sum sum) {
    record(folder, baseOffset, sum, false);
  }

  private static void record(
      Directory folder, long baseOffset, @Nullable Sum known, boolean growing) {
    try {
      if (folder.exists(FileNames.of(baseOffset, FileNames.TXN_INDEX))) {
        try (LogFile file = folder.open(name(baseOffset), Directory.OpenMode.READ_WRITE)) {
          Sum sum = known == null ? resume(folder, baseOffset, stored(file)) : known;
          file.write(sum.encode(growing), 0);
          if (!growing && file.size() > SEALED_BYTES) {
            file.truncate(SEALED_BYTES);
          }
        }
      }
    } catch (IOException e) {
      warn(folder, e);
    }
  }

  private static Sum stored(LogFile file) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(SEALED_BYTES);
    return file.read(bytes, 0) < SEALED_BYTES
        ? Sum.EMPTY
        : new Sum(bytes.getLong(0), bytes.getInt(Long.BYTES));
  }

  /** Extends {@code earlier} to the end of the index, or reads the whole index if that is not possible. */
  private static Sum resume(Directory folder, long baseOffset, Sum earlier) throws IOException {
    String index = FileNames.of(baseOffset, FileNames.TXN_INDEX);
    long lag = folder.size(index) - earlier.bytes();
    if (earlier.bytes() <= 0 || lag < 0 || lag > READ_BYTES) {
      return compute(folder, baseOffset);
    }
    try (LogFile file = folder.open(index, Directory.OpenMode.READ)) {
      ByteBuffer newest = ByteBuffer.allocate((int) lag);
      file.read(newest, earlier.bytes());
      return earlier.plus(newest.flip());
    }
  }

  /** Whether the stored checksum does not match the index. False if there is none, as in logs of earlier releases. */
  static boolean contradicts(Directory folder, long baseOffset) throws IOException {
    return folder.exists(name(baseOffset))
        && !ByteBuffer.wrap(folder.readAll(name(baseOffset)))
            .equals(compute(folder, baseOffset).encode(false));
  }

  /** The base offsets of the segments whose index has a missing or mismatched checksum. */
  static List<Long> unconfirmed(Directory folder, List<String> names) throws IOException {
    NavigableSet<Long> recorded = SegmentMarkers.among(names, PREFIX);
    List<Long> found = new ArrayList<>();
    for (String name : names) {
      long baseOffset = FileNames.offsetIn(name, FileNames.TXN_INDEX);
      if (baseOffset >= 0 && !recorded.contains(baseOffset)) {
        found.add(baseOffset);
      }
    }
    for (long baseOffset : recorded) {
      if (contradicts(folder, baseOffset)) {
        found.add(baseOffset);
      }
    }
    return found;
  }

  /** Call after recovery has filled the indexes. Failures are only logged, so that the log opens on a full disk. */
  static void updateAll(LogState state) {
    try {
      for (long baseOffset : unconfirmed(state.folder, state.folder.list())) {
        if (state.folder.exists(FileNames.of(baseOffset, FileNames.TXN_INDEX))) {
          update(state.folder, baseOffset, compute(state.folder, baseOffset));
        } else {
          delete(state.folder, baseOffset);
        }
      }
    } catch (IOException e) {
      warn(state.folder, e);
    }
  }

  private static void warn(Directory folder, IOException e) {
    LOG.warn(
        "Damage to a transaction index in {} may go unnoticed at the next start: {}",
        folder.path(),
        e.getMessage());
  }

  /** Reads the whole index. */
  static Sum compute(Directory folder, long baseOffset) throws IOException {
    String index = FileNames.of(baseOffset, FileNames.TXN_INDEX);
    CRC32C crc = new CRC32C();
    long bytes = 0;
    if (folder.exists(index)) {
      try (LogFile file = folder.open(index, Directory.OpenMode.READ)) {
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
