package dev.tidemark.partition.request;

/**
 * Splits a request's first appends to many logs into several events. Each opens and writes files,
 * so a thousand would keep the shard from other clients for half a second. Owned by the shard.
 */
final class FirstAppends {
  /** Not fewer, since the flushes of each event share their syncs. */
  private static final int PER_EVENT = 125;

  private int count;

  /** Counts an append that waits for a flush, and returns whether others should have a turn. */
  boolean endsEvent() {
    count = (count + 1) % PER_EVENT;
    return count == 0;
  }
}
