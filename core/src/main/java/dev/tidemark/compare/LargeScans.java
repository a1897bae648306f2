package dev.tidemark.compare;

import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Limits how many of a broker's digests hold a large table of keys at once. The others wait in
 * order. Shared by all data shards, and thread-safe.
 */
public final class LargeScans {
  /** A digest that needs a large table. */
  interface Scan {
    /** Called on any shard once {@link #tryAcquire} would succeed. */
    void onAdmitted();
  }

  private final long limit;
  private final Set<Scan> admitted = new HashSet<>();
  private final Set<Scan> waiting = new LinkedHashSet<>();

  public LargeScans(long limit) {
    this.limit = limit;
  }

  /** Whether the scan may run. If not, it is queued, or keeps its place in the queue. */
  synchronized boolean tryAcquire(Scan scan) {
    if (admitted.size() < limit || admitted.contains(scan)) {
      admitted.add(scan);
      return true;
    }
    waiting.add(scan);
    return false;
  }

  /** Ends a scan's turn or its wait. */
  void release(Scan scan) {
    Scan next;
    synchronized (this) {
      waiting.remove(scan);
      if (!admitted.remove(scan) || waiting.isEmpty()) {
        return;
      }
      next = waiting.iterator().next();
      waiting.remove(next);
      admitted.add(next);
    }
    next.onAdmitted();
  }
}
