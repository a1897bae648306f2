package dev.tidemark.log;

import dev.tidemark.protocol.BatchHeader;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Searches a segment by timestamp. No checksum covers the time index, so an entry is used only if
 * its batch confirms it. A damaged index makes a search slower, but not wrong.
 */
final class TimeIndexSearch {
  /**
   * How far past the last entry to look for entries that the index has lost. Without a limit, each
   * segment whose largest timestamp comes early would be read in full at startup.
   */
  private static final int MAX_SCAN_BYTES = 1 << 20;

  private final Segment segment;
  private final TimeIndex index;

  TimeIndexSearch(Segment segment, TimeIndex index) {
    this.segment = segment;
    this.index = index;
  }

  /** The position from which to scan for the first batch with at least this timestamp. */
  int positionBefore(long timestampMs) throws IOException {
    TimeIndex.Entry entry = index.entryBefore(timestampMs);
    BatchScanner scanner = entry == null ? null : scanFrom(entry);
    return scanner == null ? 0 : (int) scanner.position();
  }

  /**
   * The segment's largest timestamp, and the last offset of its batch.
   *
   * @param isSealed whether the index should have that entry, so that only an intact batch may
   *     contradict it
   */
  TimeIndex.Entry findMax(boolean isSealed) throws IOException {
    TimeIndex.Entry last = index.lastEntry();
    if (segment.size() == 0) {
      return index.noEntry();
    }
    BatchScanner scanner =
        last.timestampMs() == TimeIndex.NO_TIMESTAMP ? segment.shortScan(0) : scanFrom(last);
    return scanner == null ? maxOfAllBatches(last) : maxAfter(last, scanner, isSealed);
  }

  private TimeIndex.Entry maxAfter(TimeIndex.Entry last, BatchScanner from, boolean isSealed)
      throws IOException {
    TimeIndex.Entry max = last;
    BatchScanner scanner = from;
    long limit = scanner.nextPosition() + MAX_SCAN_BYTES;
    int lastIndexed = segment.offsetIndex().lastPosition();
    while (scanner.next()) {
      if (isAbove(scanner.header(), max) && (!isSealed || scanner.crcMatches())) {
        max = entryOf(scanner.header());
        limit = Long.MAX_VALUE;
      } else if (scanner.position() > limit
          && scanner.position() < lastIndexed
          && lastIndexed < segment.size()) {
        scanner = segment.shortScan(lastIndexed);
      }
    }
    return max;
  }

  /** The entry is kept if the segment is damaged, since its own batch may be the damaged one. */
  private TimeIndex.Entry maxOfAllBatches(TimeIndex.Entry unconfirmed) throws IOException {
    TimeIndex.Entry max = index.noEntry();
    boolean isIntact = true;
    BatchScanner scanner = segment.longScan(0);
    while (scanner.next()) {
      if (!scanner.crcMatches()) {
        isIntact = false;
      } else if (isAbove(scanner.header(), max)) {
        max = entryOf(scanner.header());
      }
    }
    isIntact &= scanner.fault() == null;
    // With equal timestamps, what differs may be the batch's base offset, which no CRC covers.
    boolean keepsEntry =
        isIntact
            ? unconfirmed.timestampMs() == max.timestampMs()
            : unconfirmed.timestampMs() >= max.timestampMs();
    return keepsEntry ? unconfirmed : max;
  }

  /** A scanner at the entry's batch, or null if that batch does not have the entry's timestamp. */
  private @Nullable BatchScanner scanFrom(TimeIndex.Entry entry) throws IOException {
    int position;
    try {
      position = segment.positionOf(entry.offset());
    } catch (CorruptLogException e) {
      return null; // whoever reads the damaged batch reports it
    }
    BatchScanner scanner = segment.shortScan(position);
    boolean isConfirmed =
        scanner.next()
            && scanner.header().baseOffset() <= entry.offset()
            && scanner.header().maxTimestampMs() == entry.timestampMs();
    return isConfirmed ? scanner : null;
  }

  private static boolean isAbove(BatchHeader batch, TimeIndex.Entry entry) {
    return batch.maxTimestampMs() > entry.timestampMs();
  }

  private static TimeIndex.Entry entryOf(BatchHeader batch) {
    return new TimeIndex.Entry(batch.maxTimestampMs(), batch.lastOffset());
  }
}
