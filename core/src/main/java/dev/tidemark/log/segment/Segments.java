package dev.tidemark.log.segment;

import java.util.ArrayList;
import java.util.List;

/**
 * The segments of a log, sorted by base offset. The last is the active segment. Never empty in an
 * open log.
 */
public final class Segments {
  private final List<Segment> list = new ArrayList<>(1);
  private int removals;

  public void add(Segment segment) {
    if (!list.isEmpty() && segment.baseOffset() <= active().baseOffset()) {
      throw new IllegalStateException(
          segment.path() + " does not follow the segment at " + active().baseOffset());
    }
    list.add(segment);
  }

  public int count() {
    return list.size();
  }

  public Segment get(int index) {
    return list.get(index);
  }

  public Segment first() {
    return list.get(0);
  }

  public Segment active() {
    return list.get(list.size() - 1);
  }

  public void removeFirst() {
    list.remove(0);
    removals++;
  }

  public void removeLast() {
    list.remove(list.size() - 1);
    removals++;
  }

  /** Replaces {@code count} segments, starting at index {@code first}, with one. */
  public void replace(int first, int count, Segment segment) {
    list.subList(first, first + count).clear();
    list.add(first, segment);
    removals++;
  }

  /** Changes whenever a segment is removed or replaced. */
  public int removals() {
    return removals;
  }

  /** The index of the last segment whose base offset is at most {@code offset}, or -1. */
  public int floor(long offset) {
    int low = 0;
    int high = list.size() - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      if (list.get(middle).baseOffset() <= offset) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return high;
  }

  /** The next segment's base offset, or the log end offset for the active segment. */
  public long endOffset(int index, long logEndOffset) {
    return index + 1 < list.size() ? list.get(index + 1).baseOffset() : logEndOffset;
  }

  public long sizeInBytes() {
    long bytes = 0;
    for (Segment segment : list) {
      bytes += segment.size();
    }
    return bytes;
  }
}
