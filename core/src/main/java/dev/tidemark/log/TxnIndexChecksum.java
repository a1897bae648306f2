package dev.tidemark.log;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file beside a transaction index with its size and CRC. The index has neither, and one that
 * lacks an entry would pass aborted records as committed.
 *
 * <p>The file is empty while the index grows, and is filled when the segment is sealed. It is never
 * synced: if it is stale or torn, opening the log rebuilds the index from the segment, which only
 * costs time.
 */
final class TxnIndexChecksum {
  private static final Logger LOG = LoggerFactory.getLogger(TxnIndexChecksum.class);
  private static final String PREFIX = FileNames.TIDEMARKS + "txnindex-";
  private static final int READ_BYTES = 64 << 10;

  private TxnIndexChecksum() {}

  private static String name(long baseOffset) {
    return SegmentMarkers.name(PREFIX, baseOffset);
  }

  /** The index grows. An earlier checksum would confirm it if it lost the new entries. */
  static void begin(Directory folder, long baseOffset) throws IOException {
    try (LogFile file = folder.open(name(baseOffset), Directory.OpenMode.READ_WRITE)) {
      if (file.size() > 0) {
        file.truncate(0);
      }
    }
  }

  static void delete(Directory folder, long baseOffset) throws IOException {
    folder.delete(name(baseOffset));
  }

  /** Records the index as it is now, if the segment has one. The log goes on if that fails. */
  static void update(Directory folder, long baseOffset) {
    try {
      if (folder.exists(FileNames.of(baseOffset, FileNames.TXN_INDEX))) {
        ByteBuffer checksum = compute(folder, baseOffset);
        try (LogFile file = folder.open(name(baseOffset), Directory.OpenMode.READ_WRITE)) {
          file.write(checksum, 0);
        }
      }
    } catch (IOException e) {
      warn(folder, e);
    }
  }

  /** False for an index without a checksum, which an earlier release has written. */
  static boolean contradicts(Directory folder, long baseOffset) throws IOException {
    return folder.exists(name(baseOffset))
        && !ByteBuffer.wrap(folder.readAll(name(baseOffset))).equals(compute(folder, baseOffset));
  }

  /** The segments among these files whose index has no checksum, or another one. */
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

  /** Once recovery has filled the indexes. A full disk must not keep the log from opening. */
  static void updateAll(LogState state) {
    try {
      for (long baseOffset : unconfirmed(state.folder, state.folder.list())) {
        delete(state.folder, baseOffset);
        update(state.folder, baseOffset);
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

  private static ByteBuffer compute(Directory folder, long baseOffset) throws IOException {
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
    return ByteBuffer.allocate(Long.BYTES + Integer.BYTES)
        .putLong(bytes)
        .putInt((int) crc.getValue())
        .flip();
  }
}
