package dev.tidemark.log.segment;

import dev.tidemark.env.Directory;
import dev.tidemark.log.file.FileNames;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The sparse index from timestamp to offset. An entry has the largest timestamp so far and the last
 * offset of its batch, relative to the segment's base offset. Both increase from entry to entry.
 */
public final class TimeIndex {
  public static final int ENTRY_BYTES = 12;
  public static final long NO_TIMESTAMP = -1;

  private static final IndexFile.Key TIME = (all, index) -> all.getLong(index);
  private static final IndexFile.Key OFFSET = (all, index) -> all.getInt(index + Long.BYTES);

  private final long baseOffset;
  final IndexFile entries;

  public record Entry(long timestampMs, long offset) {}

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

  private long lastTimestampMs() throws IOException {
    int count = entries.count();
    return count == 0 ? NO_TIMESTAMP : entries.longAt(count - 1, 0);
  }

  /** Stands for the last entry of an empty index. */
  Entry noEntry() {
    return new Entry(NO_TIMESTAMP, baseOffset);
  }

  Entry lastEntry() throws IOException {
    int count = entries.count();
    return count == 0 ? noEntry() : entryAt(count - 1);
  }

  Entry lastEntryBelow(long offset) throws IOException {
    int entry = entries.floor(OFFSET, offset - 1 - baseOffset);
    return entry < 0 ? noEntry() : entryAt(entry);
  }

  /**
   * An entry up to which all timestamps are below {@code timestampMs}, or null. It is the last but
   * one of them, so that its successor can show a damaged offset.
   */
  @Nullable Entry entryBefore(long timestampMs) throws IOException {
    int last = entries.floor(TIME, timestampMs - 1);
    if (last < 1) {
      return null;
    }
    Entry entry = entryAt(last - 1);
    return entry.timestampMs() < timestampMs && entry.offset() < offsetAt(last) ? entry : null;
  }

  /** Removes the entries at or above {@code offset}. */
  void truncate(long offset) throws IOException {
    int count = entries.count();
    while (count > 0 && offsetAt(count - 1) >= offset) {
      count--;
    }
    entries.truncate(count);
  }

  private Entry entryAt(int entry) throws IOException {
    return new Entry(entries.longAt(entry, 0), offsetAt(entry));
  }

  private long offsetAt(int entry) throws IOException {
    return baseOffset + entries.intAt(entry, Long.BYTES);
  }
}
