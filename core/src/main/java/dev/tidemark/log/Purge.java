package dev.tidemark.log;

import dev.tidemark.env.Directory;
import java.io.IOException;

/** The removal of tombstones and markers in one pass of the cleaner. Used by one step at a time. */
public final class Purge {
  private static final long GOLDEN = 0x9E3779B97F4A7C15L;

  private final long limit;
  private PurgeMark mark;
  private long removedEndOffset;

  /**
   * @param mark the log's, before this pass
   * @param limit tombstones and markers at or above this offset stay
   */
  public Purge(PurgeMark mark, long limit) {
    this.mark = mark;
    this.limit = limit;
  }

  /** The log's mark once the segments that are ready have been adopted. */
  public PurgeMark mark() {
    return mark;
  }

  boolean allows(long offset) {
    return offset < limit;
  }

  void onRemoved(long offset) {
    removedEndOffset = Math.max(removedEndOffset, offset + 1);
  }

  /** Makes the mark durable before a segment without what was removed can be adopted. Blocks. */
  void persist(Directory partition, long nowMs) throws IOException {
    if (removedEndOffset > 0) {
      long stamp = (mark.stamp() + removedEndOffset) * GOLDEN + nowMs;
      mark = new PurgeMark(Math.max(mark.endOffset(), removedEndOffset), stamp);
      mark.write(partition);
      removedEndOffset = 0;
    }
  }
}
