package dev.tidemark.maintenance;

import dev.tidemark.env.Shard;
import dev.tidemark.shard.Failures;
import java.util.ArrayDeque;

/**
 * Lets one shard of a node compact at a time, so that the cleaner's memory and rate limits apply to
 * the whole node. Shards get the permit in the order of their requests. Thread-safe.
 */
public final class CleanerPermit {
  private final ArrayDeque<Runnable> waiting = new ArrayDeque<>();
  private boolean isTaken;

  /**
   * Returns true if the permit is granted immediately. Otherwise {@code granted} runs on {@code
   * shard} when it is.
   */
  synchronized boolean acquire(Shard shard, Runnable granted) {
    if (isTaken) {
      waiting.add(() -> shard.execute(granted));
      return false;
    }
    isTaken = true;
    return true;
  }

  /** If this throws, the caller still has the permit. */
  void release() {
    Runnable next;
    synchronized (this) {
      next = waiting.poll();
      isTaken = next != null;
    }
    if (next != null) {
      Failures.runOrUndo(
          next::run,
          () -> {
            synchronized (this) {
              waiting.addFirst(next);
            }
          });
    }
  }
}
