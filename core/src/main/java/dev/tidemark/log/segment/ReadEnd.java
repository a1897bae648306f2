package dev.tidemark.log.segment;

import dev.tidemark.log.common.CorruptLogException;
import java.io.IOException;

/**
 * The end of a read that is limited by size, and so stops before the end of its segment.
 *
 * <p>Both the list of aborted transactions and a follower's check of the batches rely on {@code
 * nextOffset}. The CRC does not cover a batch's base offset, so {@code nextOffset} is never derived
 * from a single unconfirmed header.
 *
 * @param position the position after the last batch of the read
 * @param nextOffset the offset at which the next read starts
 * @param isBatchStart whether the batch at {@code position} is known to start with {@code
 *     nextOffset}. False at an offset gap, which may be damage, so that the next read looks up its
 *     position again.
 */
public record ReadEnd(int position, long nextOffset, boolean isBatchStart) {
  private static final long NO_PREVIOUS = -1;
  private static final long NO_BATCH = -2;

  /**
   * Finds the end of the whole batches that start at {@code from} and fit in {@code maxBytes}.
   *
   * @param startOffset the requested offset, which the caller has found at {@code from}
   * @param atLeastOneBatch whether to include a first batch that does not fit
   * @throws CorruptLogException if the base offsets on both sides of the end contradict each other
   */
  public static ReadEnd find(
      Segment segment, int from, long startOffset, int maxBytes, boolean atLeastOneBatch)
      throws IOException {
    int limit = from + Math.max(maxBytes, 0);
    OffsetIndex index = segment.offsetIndex();
    BatchScanner scanner = segment.shortScan(Math.max(from, index.boundaryBefore(limit)));
    long previousEnd = scanTo(scanner, limit);
    if (previousEnd == NO_PREVIOUS
        && index.contains(scanner.header().lastOffset(), (int) scanner.position())
        && scanner.position() != from) {
      return new ReadEnd((int) scanner.position(), scanner.header().baseOffset(), true);
    }
    if (previousEnd < 0 && scanner.position() != from) {
      // The index or a header is wrong, so ignore the index and scan from the start of the read.
      scanner = segment.shortScan(from);
      previousEnd = scanTo(scanner, limit);
    }
    int position = (int) scanner.position();
    if (previousEnd == NO_BATCH) {
      throw new CorruptLogException(
          "%s at position %d%s. Run 'tidemark verify' to repair it"
              .formatted(segment.path(), position, Segment.faultOf(scanner)));
    }
    if (position == from) {
      return atLeastOneBatch
          ? afterFirstBatch(segment, scanner, startOffset)
          : new ReadEnd(from, startOffset, false);
    }
    boolean isContiguous = scanner.header().baseOffset() == previousEnd;
    if (!isContiguous) {
      confirm(segment, previousEnd, position);
    }
    return new ReadEnd(position, previousEnd, isContiguous);
  }

  private static ReadEnd afterFirstBatch(Segment segment, BatchScanner scanner, long startOffset)
      throws IOException {
    if (scanner.header().baseOffset() != startOffset) {
      confirm(segment, startOffset, (int) scanner.position());
    }
    int position = (int) scanner.nextPosition();
    long nextOffset = scanner.header().lastOffset() + 1;
    return new ReadEnd(
        position, nextOffset, scanner.next() && scanner.header().baseOffset() == nextOffset);
  }

  /** Uses the adjacent batches to distinguish a compaction gap from a damaged base offset. */
  private static void confirm(Segment segment, long offset, int position) throws IOException {
    if (segment.checkedPositionOf(offset) != position) {
      throw OffsetSearch.outOfOrder(segment, position);
    }
  }

  /**
   * Advances to the first batch that ends after {@code limit}. Returns the end offset of the
   * preceding batch, {@link #NO_PREVIOUS} if the scan did not pass any batch, or {@link #NO_BATCH}
   * at a fault.
   */
  private static long scanTo(BatchScanner scanner, int limit) throws IOException {
    long previousEnd = NO_PREVIOUS;
    while (scanner.next()) {
      if (scanner.nextPosition() > limit) {
        return previousEnd;
      }
      previousEnd = Math.max(0, scanner.header().lastOffset() + 1);
    }
    return NO_BATCH;
  }
}
