package dev.tidemark.log;

import dev.tidemark.env.Directory;
import java.io.IOException;

/**
 * The sparse index from timestamp to offset. An entry has the largest timestamp so far and the last
 * offset of its batch, relative to the segment's base offset. Both increase from entry to entry.
 */
final class TimeIndex {
  static final int ENTRY_BYTES = 12;
  static final long NO_TIMESTAMP = -1;

  private static final IndexFile.Key TIME = (all, index) -> all.getLong(index);

  private final long baseOffset;
  final IndexFile entries;

  TimeIndex(Directory dir, long baseOffset) {
    this.baseOffset = baseOffset;
    this.entries = new IndexFile(dir, FileNames.of(baseOffset, FileNames.TIME_INDEX), ENTRY_BYTES);
  }

  /** Adds an entry if its timestamp is larger than the last entry's. */
  void append(long timestampMs, long offset) throws IOException {
    if (timestampMs > lastTimestampMs()) {
      entries.add().putLong(timestampMs).putInt((int) (offset - baseOffset));
    }
  }

  long lastTimestampMs() throws IOException {
    int count = entries.count();
    return count == 0 ? NO_TIMESTAMP : entries.longAt(count - 1, 0);
  }

  /** The offset of the last entry, or the base offset if there is none. */
  long lastOffset() throws IOException {
    int count = entries.count();
    return count == 0 ? baseOffset : offsetAt(count - 1);
  }

  /**
   * The offset of the last entry whose timestamp is below {@code timestampMs}, or the base offset
   * if there is none.
   */
  long offsetBefore(long timestampMs) throws IOException {
    int entry = entries.floor(TIME, timestampMs - 1);
    return entry < 0 ? baseOffset : offsetAt(entry);
  }

  /** Removes the entries at or above {@code offset}. */
  void truncate(long offset) throws IOException {
    int count = entries.count();
    while (count > 0 && offsetAt(count - 1) >= offset) {
      count--;
    }
    entries.truncate(count);
  }

  private long offsetAt(int entry) throws IOException {
    return baseOffset + entries.intAt(entry, Long.BYTES);
  }
}
