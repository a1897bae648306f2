package dev.tidemark.log.segment;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.file.FileNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of a segment, for another thread that opens its files read-only.
 *
 * @param indexTail the offset index entries that were only in memory
 */
public record SegmentView(
    Directory dir, long baseOffset, long endOffset, int size, ByteBuffer indexTail) {
  /** A batch according to the offset index, which may be damaged too. */
  public record Indexed(long lastOffset, int position) {}

  public String name() {
    return FileNames.of(baseOffset, FileNames.LOG);
  }

  /** Returns the last indexed batch that ends below {@code offset}, or null. Blocks. */
  public @Nullable Indexed indexedBelow(long offset) throws IOException {
    for (int at = indexTail.limit() - OffsetIndex.ENTRY_BYTES;
        at >= 0;
        at -= OffsetIndex.ENTRY_BYTES) {
      if (entry(indexTail, at).lastOffset() < offset) {
        return entry(indexTail, at);
      }
    }
    String index = FileNames.of(baseOffset, FileNames.OFFSET_INDEX);
    if (offset <= baseOffset || !dir.exists(index)) {
      return null;
    }
    try (LogFile file = dir.open(index, OpenMode.READ)) {
      ByteBuffer bytes = ByteBuffer.allocate(OffsetIndex.ENTRY_BYTES);
      Indexed found = null;
      long low = 0;
      long high = file.size() / OffsetIndex.ENTRY_BYTES - 1;
      while (low <= high) {
        long middle = (low + high) >>> 1;
        if (file.read(bytes.clear(), middle * OffsetIndex.ENTRY_BYTES) == bytes.capacity()
            && entry(bytes, 0).lastOffset() < offset) {
          found = entry(bytes, 0);
          low = middle + 1;
        } else {
          high = middle - 1;
        }
      }
      return found;
    }
  }

  private Indexed entry(ByteBuffer entries, int at) {
    return new Indexed(baseOffset + entries.getInt(at), entries.getInt(at + Integer.BYTES));
  }
}
