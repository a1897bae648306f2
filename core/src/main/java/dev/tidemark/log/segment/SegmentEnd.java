package dev.tidemark.log.segment;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.file.FileNames;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * The end of the batches in a segment file.
 *
 * @param offset exclusive; {@link Long#MAX_VALUE} if it is unknown because of damage, which
 *     recovery or the scrubber will handle
 * @param isTorn whether the file ends inside a batch
 */
public record SegmentEnd(long offset, boolean isTorn) {
  private static final SegmentEnd UNKNOWN = new SegmentEnd(Long.MAX_VALUE, false);

  /**
   * Finds the end of a segment without changing its files. If the segment ends at {@code
   * expectedOffset}, only its last pages are read.
   */
  public static SegmentEnd of(Directory dir, long baseOffset, long expectedOffset)
      throws IOException {
    try (LogFile file = dir.open(FileNames.of(baseOffset, FileNames.LOG), OpenMode.READ)) {
      int indexed = lastIndexedPosition(dir, baseOffset);
      if (indexed > 0 && scan(file, baseOffset, indexed).offset == expectedOffset) {
        return new SegmentEnd(expectedOffset, false);
      }
      return scan(file, baseOffset, 0);
    }
  }

  private static int lastIndexedPosition(Directory dir, long baseOffset) throws IOException {
    String name = FileNames.of(baseOffset, FileNames.OFFSET_INDEX);
    if (!dir.exists(name)) {
      return 0;
    }
    try (LogFile index = dir.open(name, OpenMode.READ)) {
      ByteBuffer entry = ByteBuffer.allocate(OffsetIndex.ENTRY_BYTES);
      long position = (index.size() / entry.capacity() - 1) * entry.capacity();
      return position >= 0 && index.read(entry, position) == entry.capacity()
          ? entry.getInt(Integer.BYTES)
          : 0;
    }
  }

  private static SegmentEnd scan(LogFile file, long baseOffset, int position) throws IOException {
    BatchScanner scanner =
        new BatchScanner(file, position, file.size(), BatchScanner.SHORT_SCAN_BYTES);
    long offset = baseOffset;
    while (scanner.next()) {
      // Ignores a batch whose base offset is too low. The CRC does not cover that field, and a
      // power loss can zero it without damaging the rest of the batch.
      if (scanner.header().baseOffset() >= offset) {
        offset = scanner.header().lastOffset() + 1;
      }
    }
    return scanner.fault() == null || scanner.isTorn()
        ? new SegmentEnd(offset, scanner.isTorn())
        : UNKNOWN;
  }

  public boolean isBelow(long nextBaseOffset) {
    return offset < nextBaseOffset;
  }
}
