package dev.tidemark.tier;

/**
 * Lets one shard of a node at a time hold a batch that exceeds its share of the cache. Thread-safe.
 */
public final class Overdraft {
  /** A shard that waits asks again well within this time. */
  private static final long WANTED_MS = 1_000;

  private boolean isTaken;
  private long deniedMs = Long.MIN_VALUE;

  synchronized boolean tryTake(long nowMs) {
    if (isTaken) {
      deniedMs = nowMs;
      return false;
    }
    isTaken = true;
    return true;
  }

  synchronized void release() {
    isTaken = false;
  }

  synchronized boolean isWanted(long nowMs) {
    return deniedMs > nowMs - WANTED_MS;
  }
}
