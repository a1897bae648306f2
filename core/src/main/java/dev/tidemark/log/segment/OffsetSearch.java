package dev.tidemark.log.segment;

import dev.tidemark.log.common.CorruptLogException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Finds the first batch of a segment that ends at or after an offset. A damaged index makes a
 * search slower, but not wrong.
 */
public final class OffsetSearch {
  private OffsetSearch() {}

  /**
   * The offset to look up in the index. It is one lower, since the check also needs the preceding
   * batch.
   */
  public static long checkedLookupOffset(long offset) {
    return offset - 1;
  }

  /**
   * The boundary before that batch, or the segment's end. Throws {@link CorruptLogException} at
   * damage that would make a reader skip records or get the wrong ones.
   */
  public static SegmentBoundary find(Segment segment, long offset) throws IOException {
    BatchCursor cursor = cursorBefore(segment, checkedLookupOffset(offset));
    int previous = -1;
    if (cursor != null && cursor.nextOffset() <= offset) {
      previous = (int) cursor.position();
    } else {
      cursor = segment.cursor(0);
    }
    while (cursor.next() && cursor.nextOffset() <= offset) {
      previous = (int) cursor.position();
    }
    var found = new SegmentBoundary((int) cursor.position(), cursor.previousEndOffset());
    boolean isEnd = found.position() == segment.size();
    long baseOffset = isEnd ? Long.MAX_VALUE : cursor.header().baseOffset();
    // A raised base offset looks like a gap, and a raised last offset like a longer batch.
    if (!isEnd && (baseOffset > found.endOffset() || baseOffset < offset)) {
      cursor.confirm();
    }
    // The gap may be damage: a raised length hides batches, and a lowered last offset hides
    // records.
    if (baseOffset > offset && previous >= 0) {
      BatchCursor before =
          segment.cursor(
              previous, Math.min(found.position() - previous, BatchScanner.LONG_SCAN_BYTES));
      before.next();
      before.requireCrc();
    }
    return found;
  }

  /** Tries two index entries, so that one damaged entry or batch causes no scan from the start. */
  private static @Nullable BatchCursor cursorBefore(Segment segment, long offset)
      throws IOException {
    OffsetIndex index = segment.offsetIndex();
    BatchCursor nearest = segment.cursorOnIndexed(index.positionBefore(offset));
    return nearest != null ? nearest : segment.cursorOnIndexed(index.positionBefore(offset, 1));
  }

  /** The position of that batch, for a caller that must get past damaged offsets. */
  static int findUnchecked(Segment segment, long offset) throws IOException {
    BatchCursor indexed = cursorBefore(segment, offset);
    int start =
        indexed == null || indexed.header().baseOffset() > offset ? 0 : (int) indexed.position();
    BatchScanner scanner =
        new BatchScanner(segment.file(), start, segment.size(), BatchScanner.SHORT_SCAN_BYTES);
    while (scanner.next()) {
      if (scanner.header().lastOffset() >= offset) {
        return (int) scanner.position();
      }
    }
    if (scanner.fault() != null) {
      throw BatchCursor.damaged(segment.path(), scanner.position(), "it " + scanner.fault());
    }
    return segment.size();
  }

  /**
   * Throws unless a search for {@code offset} ends at {@code position}. This tells a compaction gap
   * from a damaged base offset.
   */
  public static void requireAt(Segment segment, long offset, int position) throws IOException {
    if (find(segment, offset).position() != position) {
      throw outOfOrder(segment, position);
    }
  }

  public static CorruptLogException outOfOrder(Segment segment, int position) {
    return BatchCursor.damaged(segment.path(), position, StoredBatchRules.OUT_OF_ORDER);
  }
}
