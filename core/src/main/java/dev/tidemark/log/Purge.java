package dev.tidemark.log;

import dev.tidemark.env.Directory;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the removal of tombstones and transaction markers in one cleaner pass. Used by one step at
 * a time.
 */
public final class Purge {
  private static final long GOLDEN = 0x9E3779B97F4A7C15L;

  private final long limit;
  private PurgeMark mark;
  private long removedEndOffset;
  private boolean isCanceled;

  /**
   * Starts tracking.
   *
   * @param mark the log's purge mark before this pass
   * @param limit tombstones and markers at or above this offset are kept
   */
  public Purge(PurgeMark mark, long limit) {
    this.mark = mark;
    this.limit = limit;
  }

  boolean allows(long offset) {
    return offset < limit;
  }

  void onRemoved(long offset) {
    removedEndOffset = Math.max(removedEndOffset, offset + 1);
  }

  /**
   * Keeps the pass from writing its mark over that of a log that was emptied meanwhile. Callable
   * from any thread; blocks while the mark is being written.
   */
  public synchronized void cancel() {
    isCanceled = true;
  }

  /**
   * Writes the updated purge mark durably. Must be called before the purged segment is swapped in.
   * Blocks.
   *
   * @return the new mark, or null if nothing was removed since the last call
   */
  synchronized @Nullable PurgeMark persist(Directory partition, long nowMs) throws IOException {
    if (removedEndOffset == 0) {
      return null;
    }
    if (isCanceled) {
      throw new IOException(partition.path() + " was emptied during compaction");
    }
    long stamp = (mark.stamp() + removedEndOffset) * GOLDEN + nowMs;
    mark = new PurgeMark(Math.max(mark.endOffset(), removedEndOffset), stamp);
    mark.write(partition);
    removedEndOffset = 0;
    return mark;
  }
}
