package dev.tidemark.maintenance;

import dev.tidemark.env.Shard;
import java.util.ArrayDeque;

/**
 * Lets one shard of a node compact at a time, so that the cleaner's memory and rate limits hold for
 * the node. Shards get their turn in the order in which they ask. Thread-safe.
 */
public final class CleanerPermit {
  private final ArrayDeque<Runnable> waiting = new ArrayDeque<>();
  private boolean isTaken;

  /**
   * True if the caller has the permit now. Otherwise {@code granted} runs on its shard once it has.
   */
  synchronized boolean acquire(Shard shard, Runnable granted) {
    if (isTaken) {
      waiting.add(() -> shard.execute(granted));
      return false;
    }
    isTaken = true;
    return true;
  }

  void release() {
    Runnable next;
    synchronized (this) {
      next = waiting.poll();
      isTaken = next != null;
    }
    if (next != null) {
      next.run();
    }
  }
}
