package dev.tidemark.maintenance;

import dev.tidemark.env.Probe;
import dev.tidemark.env.Shard;
import dev.tidemark.shard.Failures;
import java.util.ArrayDeque;

/**
 * Limits how many shards of a node compact at a time, so that the cleaner's memory and rate limits
 * apply to the whole node. Waiting shards get the permit in the order of their requests.
 * Thread-safe.
 */
public final class CleanerPermit {
  private final ArrayDeque<Runnable> waiting = new ArrayDeque<>();
  private int holders;
  private int maxHolders = 1;
  private int nextMaxHolders = 1;

  /**
   * Sets how many shards may hold the permit. This takes effect once the current holders have
   * released it, because their passes have sized their buffers for the old number.
   */
  public synchronized void setMaxHolders(int count) {
    nextMaxHolders = count;
  }

  /** The number of passes that share the memory. It does not change while the caller holds. */
  synchronized int maxHolders() {
    return maxHolders;
  }

  /** The number of passes that share the rate limit now. */
  synchronized int holders() {
    return holders;
  }

  /**
   * Returns true if the permit is granted immediately. Otherwise {@code granted} runs on {@code
   * shard} when it is.
   */
  synchronized boolean acquire(Shard shard, Runnable granted) {
    resizeIfIdle();
    if (!hasRoom()) {
      waiting.add(() -> shard.execute(granted));
      return false;
    }
    take();
    return true;
  }

  /** If this throws, the caller still has the permit. */
  void release() {
    Runnable next;
    synchronized (this) {
      holders--;
      resizeIfIdle();
      next = hasRoom() ? waiting.poll() : null;
      if (next != null) {
        take();
      }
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

  private void resizeIfIdle() {
    if (holders == 0) {
      maxHolders = nextMaxHolders;
    }
  }

  private boolean hasRoom() {
    return holders < maxHolders && maxHolders == nextMaxHolders;
  }

  private void take() {
    if (++holders > 1) {
      Probe.CLEANERS_OVERLAP.reached();
    }
  }
}
