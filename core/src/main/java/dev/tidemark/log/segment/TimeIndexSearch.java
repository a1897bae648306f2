package dev.tidemark.log.segment;

import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.protocol.batch.BatchHeader;
import java.io.IOException;

/**
 * Searches a segment by timestamp. No checksum covers the time index, so an entry is used only if
 * its batch confirms it. A damaged index makes a search slower, but not wrong.
 */
final class TimeIndexSearch {
  /**
   * How far past the last entry a startup looks for entries that the index has lost. Without a
   * limit, it would read in full each segment whose largest timestamp comes early.
   */
  static final int STARTUP_SCAN_BYTES = 1 << 20;

  private final Segment segment;
  private final TimeIndex index;

  TimeIndexSearch(Segment segment, TimeIndex index) {
    this.segment = segment;
    this.index = index;
  }

  /** The position from which to scan for the first batch with at least this timestamp. */
  int positionBefore(long timestampMs) throws IOException {
    TimeIndex.Entry entry = index.entryBefore(timestampMs);
    return entry == null ? 0 : Math.max(0, confirmedPositionOf(entry));
  }

  /**
   * The largest timestamp of the batches before {@code end}, and the last offset of its batch.
   *
   * <p>A timestamp that damage makes doubtful counts unless it is after {@code nowMs}. A result
   * that is too low makes searches skip records, whereas one that is too high only delays
   * retention.
   *
   * @param maxScanBytes how far to look past the last entry if no timestamp there is larger
   */
  TimeIndex.Entry findMax(SegmentBoundary end, int maxScanBytes, long nowMs) throws IOException {
    if (end.position() == 0) {
      return index.noEntry();
    }
    TimeIndex.Entry last = index.lastEntryBelow(end.endOffset());
    int start = last.equals(index.noEntry()) ? 0 : confirmedPositionOf(last);
    if (start < 0) {
      return maxOfAllBatches(last, end.position(), nowMs);
    }
    TimeIndex.Entry max = maxOf(last, scan(start, end.position()), maxScanBytes, nowMs);
    // The batches after the last offset entry are the likeliest to have no time entry.
    int lastIndexed = segment.offsetIndex().boundaryBefore(end.position() - 1);
    return lastIndexed < 0
        ? max
        : maxOf(max, scan(lastIndexed, end.position()), maxScanBytes, nowMs);
  }

  private static TimeIndex.Entry maxOf(
      TimeIndex.Entry known, BatchScanner scanner, int maxScanBytes, long nowMs)
      throws IOException {
    TimeIndex.Entry max = known;
    long limit = scanner.position() + maxScanBytes;
    while (scanner.next()) {
      long timestampMs = scanner.header().maxTimestampMs();
      if (timestampMs > max.timestampMs() && (timestampMs <= nowMs || scanner.crcMatches())) {
        max = entryOf(scanner.header());
        limit = Long.MAX_VALUE;
      } else if (scanner.position() > limit) {
        break;
      }
    }
    return max;
  }

  private TimeIndex.Entry maxOfAllBatches(TimeIndex.Entry unconfirmed, int end, long nowMs)
      throws IOException {
    TimeIndex.Entry max = index.noEntry();
    boolean mayBeRight = false; // if its own batch is the damaged one
    BatchScanner scanner = new BatchScanner(segment.file(), 0, end, BatchScanner.LONG_SCAN_BYTES);
    while (scanner.next()) {
      boolean isIntact = scanner.crcMatches();
      long timestampMs = scanner.header().maxTimestampMs();
      mayBeRight |= !isIntact;
      if (timestampMs > max.timestampMs() && (isIntact || timestampMs <= nowMs)) {
        max = entryOf(scanner.header());
      }
    }
    mayBeRight |= scanner.fault() != null;
    long claimedMs = unconfirmed.timestampMs();
    return mayBeRight && claimedMs > max.timestampMs() && claimedMs <= nowMs ? unconfirmed : max;
  }

  /** The position of the entry's batch, or -1 if that batch does not have the entry's timestamp. */
  private int confirmedPositionOf(TimeIndex.Entry entry) throws IOException {
    int position;
    try {
      position = segment.positionOf(entry.offset());
    } catch (CorruptLogException e) {
      return -1; // whoever reads the damaged batch reports it
    }
    BatchScanner scanner = scan(position, segment.size());
    boolean isConfirmed =
        scanner.next()
            && scanner.header().baseOffset() <= entry.offset()
            && scanner.header().maxTimestampMs() == entry.timestampMs();
    return isConfirmed ? position : -1;
  }

  private BatchScanner scan(int start, int end) throws IOException {
    return new BatchScanner(segment.file(), start, end, BatchScanner.SHORT_SCAN_BYTES);
  }

  private static TimeIndex.Entry entryOf(BatchHeader batch) {
    return new TimeIndex.Entry(batch.maxTimestampMs(), batch.lastOffset());
  }
}
