package dev.tidemark.log.segment;

import dev.tidemark.env.Directory;
import dev.tidemark.log.file.FileNames;
import java.io.IOException;

/**
 * The sparse index from offset to file position. An entry has a batch's last offset, relative to
 * the segment's base offset, and the batch's position.
 */
public final class OffsetIndex {
  public static final int ENTRY_BYTES = 8;

  private static final IndexFile.Key OFFSET = (all, index) -> all.getInt(index);
  private static final IndexFile.Key POSITION = (all, index) -> all.getInt(index + Integer.BYTES);

  private final long baseOffset;
  public final IndexFile entries;

  OffsetIndex(Directory dir, long baseOffset) {
    this.baseOffset = baseOffset;
    this.entries =
        new IndexFile(dir, FileNames.of(baseOffset, FileNames.OFFSET_INDEX), ENTRY_BYTES);
  }

  void append(long lastOffset, int position) throws IOException {
    entries.add().putInt((int) (lastOffset - baseOffset)).putInt(position);
  }

  /** The position of the last indexed batch that ends at or before {@code offset}, or 0. */
  public int positionBefore(long offset) throws IOException {
    return positionBefore(offset, 0);
  }

  /** Likewise, but that many entries earlier. */
  int positionBefore(long offset, int skippedEntries) throws IOException {
    int entry = entries.floor(OFFSET, offset - baseOffset) - skippedEntries;
    return entry < 0 ? 0 : entries.intAt(entry, Integer.BYTES);
  }

  /** The position of the last indexed batch at or before {@code position}, or 0. */
  int boundaryBefore(int position) throws IOException {
    int entry = entries.floor(POSITION, position);
    return entry < 0 ? 0 : entries.intAt(entry, Integer.BYTES);
  }

  /** Whether an entry says that the batch at {@code position} ends with {@code lastOffset}. */
  boolean contains(long lastOffset, int position) throws IOException {
    // One damaged entry can mislead the search by one field for many others.
    return matches(entries.floor(POSITION, position), lastOffset, position)
        || matches(entries.floor(OFFSET, lastOffset - baseOffset), lastOffset, position);
  }

  private boolean matches(int entry, long lastOffset, int position) throws IOException {
    return entry >= 0
        && entries.intAt(entry, Integer.BYTES) == position
        && baseOffset + entries.intAt(entry, 0) == lastOffset;
  }

  /** Like {@link #positionBefore}, but searches only the buffered entries and does no I/O. */
  public int positionInMemoryBefore(long offset) throws IOException {
    return entries.isInMemory(OFFSET, offset - baseOffset) ? positionBefore(offset) : 0;
  }

  /** The position of the first indexed batch after {@code position}, or {@code size}. */
  public int boundaryAfter(long position, int size) throws IOException {
    int entry = entries.floor(POSITION, position) + 1;
    return entry < entries.count() ? entries.intAt(entry, Integer.BYTES) : size;
  }

  /** The position of the last indexed batch, or 0. */
  public int lastPosition() throws IOException {
    int count = entries.count();
    return count == 0 ? 0 : entries.intAt(count - 1, Integer.BYTES);
  }

  /** Removes the entries of batches that end at or after {@code offset}. */
  void truncate(long offset) throws IOException {
    entries.truncate(entries.floor(OFFSET, offset - 1 - baseOffset) + 1);
  }
}
