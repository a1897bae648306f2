package dev.tidemark.log;

import dev.tidemark.protocol.BatchHeader;
import java.io.IOException;

/**
 * Where a read ends that cannot take the rest of its segment.
 *
 * <p>The list of aborted transactions and a follower's check of the batches both rely on {@code
 * nextOffset}. No CRC covers a base offset, so it is never taken from one header alone.
 *
 * @param position the position after the last batch of the read
 * @param nextOffset the offset at which the next read starts
 */
record ReadEnd(int position, long nextOffset) {
  /**
   * Finds the end of the whole batches that start at {@code from} and fit in {@code maxBytes}.
   *
   * @param startOffset the requested offset, which the caller has found at {@code from}
   * @param atLeastOneBatch whether to include a first batch that does not fit
   * @throws CorruptLog if the base offsets on both sides of the end contradict each other
   */
  static ReadEnd find(
      Segment segment, int from, long startOffset, int maxBytes, boolean atLeastOneBatch)
      throws IOException {
    int limit = from + Math.max(maxBytes, 0);
    OffsetIndex index = segment.offsetIndex();
    BatchScanner scanner = segment.near(Math.max(from, index.boundaryBefore(limit)));
    long previousEnd = scanTo(segment, scanner, limit);
    BatchHeader next = scanner.header();
    int position = (int) scanner.position();
    if (position == from) {
      if (!atLeastOneBatch) {
        return new ReadEnd(from, startOffset);
      }
      if (next.baseOffset() != startOffset) {
        confirm(segment, startOffset, from);
      }
      return new ReadEnd((int) scanner.nextPosition(), next.lastOffset() + 1);
    }
    if (previousEnd < 0) {
      if (index.contains(next.lastOffset(), position)) {
        return new ReadEnd(position, next.baseOffset());
      }
      // The index or the header is wrong. The batch before this one decides.
      scanner = segment.near(from);
      previousEnd = scanTo(segment, scanner, limit);
      position = (int) scanner.position();
    }
    if (scanner.header().baseOffset() != previousEnd) {
      confirm(segment, previousEnd, position);
    }
    return new ReadEnd(position, previousEnd);
  }

  /** Tells a gap left by compaction from a damaged base offset, by the neighbouring batches. */
  private static void confirm(Segment segment, long offset, int position) throws IOException {
    if (segment.checkedPositionOf(offset) != position) {
      throw OffsetSearch.outOfOrder(segment, position);
    }
  }

  /**
   * Advances to the first batch that ends after {@code limit}. Returns the end offset of the batch
   * before it, or -1 if the scan started there.
   */
  private static long scanTo(Segment segment, BatchScanner scanner, int limit) throws IOException {
    long previousEnd = -1;
    while (scanner.next()) {
      if (scanner.nextPosition() > limit) {
        return previousEnd;
      }
      previousEnd = Math.max(0, scanner.header().lastOffset() + 1);
    }
    throw new IOException(
        "%s has no batch that spans position %d of %d%s"
            .formatted(segment.path(), limit, segment.size(), Segment.faultOf(scanner)));
  }
}
