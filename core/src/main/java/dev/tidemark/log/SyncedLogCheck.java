package dev.tidemark.log;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import dev.tidemark.protocol.BatchHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A read-only check for damage in a log that syncs each append before the next. In such a log, an
 * interrupted write can tear only the last batch. Damage that is followed by a valid batch or
 * another segment is in committed data, and truncating there would lose everything after it.
 */
final class SyncedLogCheck {
  private final Directory dir;
  private final String path;
  private final LogFile file;
  private final long size;
  private long nextOffset;
  private LastBatch last;

  /** The last valid batch: its base offset, its position in its segment, and its end offset. */
  record LastBatch(long baseOffset, long position, long endOffset) {}

  private SyncedLogCheck(Directory dir, LogFile file, long nextOffset, LastBatch last)
      throws IOException {
    this.dir = dir;
    this.path = file.path();
    this.file = file;
    this.size = file.size();
    this.nextOffset = nextOffset;
    this.last = last;
  }

  /**
   * Returns the last valid batch, before which everything is durable. Recovery may truncate after
   * it.
   *
   * @throws CorruptLogException if recovery would truncate more than a torn last batch
   */
  static LastBatch run(Directory dir) throws IOException {
    List<Long> bases = new ArrayList<>();
    for (String name : dir.list()) {
      long base = FileNames.offsetIn(name, FileNames.LOG);
      if (base >= 0) {
        bases.add(base);
      }
    }
    long next = bases.isEmpty() ? 0 : bases.get(0);
    LastBatch last = new LastBatch(next, 0, next);
    for (int i = 0; i < bases.size(); i++) {
      String name = FileNames.of(bases.get(i), FileNames.LOG);
      String nextSegment =
          i + 1 < bases.size() ? FileNames.of(bases.get(i + 1), FileNames.LOG) : null;
      try (LogFile file = dir.open(name, OpenMode.READ)) {
        SyncedLogCheck check = new SyncedLogCheck(dir, file, next, last);
        check.checkBaseOffset(bases.get(i));
        check.checkBatches(nextSegment);
        next = check.nextOffset;
        last = check.last;
      }
    }
    return last;
  }

  private void checkBaseOffset(long baseOffset) throws CorruptLogException {
    if (baseOffset != nextOffset) {
      throw damaged(
          0,
          "starts at offset " + baseOffset + " where " + nextOffset + " is expected",
          "a crash cannot change its file name");
    }
  }

  private void checkBatches(@Nullable String nextSegment) throws IOException {
    BatchScanner scanner = new BatchScanner(file, 0, size, BatchScanner.LONG_SCAN_BYTES);
    while (scanner.next()) {
      String fault = faultOf(scanner);
      if (fault != null) {
        requireTorn(scanner.position(), fault, nextSegment);
        return;
      }
      nextOffset = scanner.header().lastOffset() + 1;
      last = new LastBatch(scanner.header().baseOffset(), scanner.position(), nextOffset);
    }
    String fault = scanner.fault();
    if (fault != null) {
      requireTorn(scanner.position(), fault, nextSegment);
    }
  }

  private @Nullable String faultOf(BatchScanner scanner) throws IOException {
    BatchHeader batch = scanner.header();
    if (batch.baseOffset() != nextOffset || batch.lastOffsetDelta() < 0) {
      return "has the offsets "
          + batch.baseOffset()
          + " to "
          + batch.lastOffset()
          + " where "
          + nextOffset
          + " is expected";
    }
    return scanner.crcMatches() ? null : "has a batch whose CRC does not match";
  }

  private void requireTorn(long position, String fault, @Nullable String nextSegment)
      throws IOException {
    if (nextSegment != null) {
      throw damaged(position, fault, "the segment " + nextSegment + " follows");
    }
    long validPosition = findValidBatch(position);
    if (validPosition >= 0) {
      throw damaged(position, fault, "a valid batch follows at position " + validPosition);
    }
  }

  /** The position of the first valid batch at or after {@code from}, or -1. */
  private long findValidBatch(long from) throws IOException {
    ByteBuffer window =
        ByteBuffer.allocate((int) Math.min(BatchScanner.LONG_SCAN_BYTES, Math.max(size - from, 0)));
    BatchHeader header = new BatchHeader();
    long start = from;
    while (size - start >= BatchHeader.SIZE) {
      int bytes = file.read(window.clear(), start);
      int candidates = bytes - BatchHeader.SIZE + 1;
      if (candidates <= 0) {
        throw new IOException(path + " cannot be read at position " + start);
      }
      for (int at = 0; at < candidates; at++) {
        if (window.get(at + BatchHeader.MAGIC_AT) == BatchHeader.MAGIC_V2
            && couldFollow(header.wrap(window, at), start + at)
            && isValidBatch(start + at)) {
          return start + at;
        }
      }
      start += candidates;
    }
    return -1;
  }

  /**
   * A cheap filter before the CRC check. Every record is larger than a byte, so a later batch
   * cannot be more offsets ahead than the file has bytes.
   */
  private boolean couldFollow(BatchHeader header, long position) {
    long ahead = header.baseOffset() - nextOffset;
    return ahead >= 0
        && ahead <= size
        && header.lastOffsetDelta() >= 0
        && header.sizeInBytes() >= BatchHeader.SIZE
        && header.sizeInBytes() <= size - position;
  }

  private boolean isValidBatch(long position) throws IOException {
    BatchScanner scanner = new BatchScanner(file, position, size, BatchScanner.SHORT_SCAN_BYTES);
    return scanner.next() && scanner.crcMatches();
  }

  private CorruptLogException damaged(long position, String fault, String proof) {
    return new CorruptLogException(
        path
            + " is damaged at position "
            + position
            + ": it "
            + fault
            + ", but "
            + proof
            + ". Each append to this log was synced before the next one, so this is not an interrupted write. Nothing was changed. Restore "
            + dir.path()
            + " from a backup. Or, to give up everything from offset "
            + nextOffset
            + " on, truncate the file to "
            + position
            + " bytes and move the later segments away.");
  }
}
