package dev.tidemark.log.segment;

import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.protocol.batch.BatchHeader;
import java.io.IOException;

/** Finds the first batch of a segment that ends at or after an offset. */
public final class OffsetSearch {
  private static final int NOT_FOUND = -1;

  private final Segment segment;
  private final long offset;
  private final boolean checksOrder;
  private long expectedOffset;

  /**
   * Prepares a search.
   *
   * @param checksOrder whether to throw {@link CorruptLogException} if an offset contradicts the
   *     neighboring batches, or a gap follows a damaged batch. Without the check, a reader would
   *     skip records or get the wrong ones. A repair passes false, since it must search past the
   *     damage.
   */
  public OffsetSearch(Segment segment, long offset, boolean checksOrder) {
    this.segment = segment;
    this.offset = offset;
    this.checksOrder = checksOrder;
  }

  /**
   * The offset to look up in the index when the order is checked. It is one lower, since the check
   * also needs the preceding batch.
   */
  public static long checkedLookupOffset(long offset) {
    return offset - 1;
  }

  /** The batch's position, or the segment's size if there is none. */
  public int run(OffsetIndex index) throws IOException {
    int indexed = index.positionBefore(checksOrder ? checkedLookupOffset(offset) : offset);
    int found = indexed > 0 && indexed < segment.size() ? scanFrom(indexed) : NOT_FOUND;
    // Falls back to a full scan, so that a corrupt index makes the search slower but not wrong.
    return found == NOT_FOUND ? scanFrom(0) : found;
  }

  /**
   * After a run that checks the order: the offset after the preceding batch, or the segment's base
   * offset if there is none.
   */
  public long previousEndOffset() {
    return expectedOffset;
  }

  /**
   * Scans from the position {@code start}. Returns {@link #NOT_FOUND} if that position came from
   * the index and is past the wanted batch or not at a batch boundary.
   */
  private int scanFrom(int start) throws IOException {
    BatchScanner scanner = segment.shortScan(start);
    expectedOffset = segment.baseOffset();
    int previous = NOT_FOUND;
    while (scanner.next()) {
      BatchHeader batch = scanner.header();
      int position = (int) scanner.position();
      long baseOffset = batch.baseOffset();
      long lastOffset = batch.lastOffset();
      boolean isTooLate = checksOrder ? lastOffset >= offset : baseOffset > offset;
      if (start > 0 && position == start && (isTooLate || baseOffset < expectedOffset)) {
        return NOT_FOUND;
      }
      requireInOrder(baseOffset >= expectedOffset, position);
      if (lastOffset >= offset) {
        // A raised base offset looks like a gap, and a raised last offset like a longer batch.
        boolean mayBeRaised = baseOffset > expectedOffset || baseOffset < offset;
        if (checksOrder && mayBeRaised && scanner.next()) {
          requireInOrder(scanner.header().baseOffset() > lastOffset, position);
        }
        return baseOffset > offset ? afterGap(previous, position) : position;
      }
      expectedOffset = lastOffset + 1;
      previous = position;
    }
    return start == 0 || scanner.position() == segment.size()
        ? afterGap(previous, segment.requireScannedToEnd(scanner))
        : NOT_FOUND;
  }

  /**
   * Returns {@code position}, after checking that damage to the previous batch has not caused the
   * offset gap before it. A length field that is too large can hide whole batches, and a last
   * offset that is too low hides records. The CRC check detects both.
   */
  private int afterGap(int previous, int position) throws IOException {
    if (checksOrder && previous != NOT_FOUND) {
      BatchScanner scanner =
          new BatchScanner(segment.file(), previous, position, BatchScanner.LONG_SCAN_BYTES);
      if (!scanner.next() || !scanner.crcMatches()) {
        throw wrongCrc(segment, previous);
      }
    }
    return position;
  }

  private void requireInOrder(boolean isInOrder, int position) throws CorruptLogException {
    if (checksOrder && !isInOrder) {
      throw outOfOrder(segment, position);
    }
  }

  public static CorruptLogException outOfOrder(Segment segment, int position) {
    return new CorruptLogException(
        "%s has a base offset that is out of order, near position %d. Run 'tidemark verify' to repair it"
            .formatted(segment.path(), position));
  }

  public static CorruptLogException wrongCrc(Segment segment, int position) {
    return new CorruptLogException(
        "%s has a batch whose CRC does not match, at position %d. Run 'tidemark verify' to repair it"
            .formatted(segment.path(), position));
  }
}
