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
    int indexed = segment.offsetIndex().boundaryBefore(limit);
    BatchCursor cursor =
        indexed > from && indexed <= limit ? segment.cursorOnIndexed(indexed) : null;
    if (cursor == null) {
      cursor = segment.cursor(from);
      cursor.next();
    } else if (cursor.nextPosition() > limit) {
      return new ReadEnd(indexed, cursor.header().baseOffset(), true);
    }
    while (cursor.nextPosition() <= limit) {
      if (!cursor.next()) {
        throw new IllegalArgumentException("The read reaches the end of " + segment.path());
      }
    }
    int position = (int) cursor.position();
    if (position == from && !atLeastOneBatch) {
      return new ReadEnd(from, startOffset, false);
    }
    long offset = position == from ? startOffset : cursor.previousEndOffset();
    boolean isContiguous = cursor.header().baseOffset() == offset;
    if (!isContiguous) {
      OffsetSearch.requireAt(segment, offset, position);
    }
    return position == from
        ? new ReadEnd((int) cursor.nextPosition(), cursor.nextOffset(), cursor.isContinued())
        : new ReadEnd(position, offset, isContiguous);
  }
}
