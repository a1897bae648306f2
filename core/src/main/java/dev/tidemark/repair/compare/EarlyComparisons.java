package dev.tidemark.repair.compare;

/**
 * Picks the appends after which a shard compares a log without waiting for the interval: the 256th,
 * the 512th, the 1,024th and so on.
 *
 * <p>A comparison opens connections and reads files, and so takes branches that Produce and Fetch
 * requests do not. If it first ran after HotSpot had optimized the request path without them, every
 * replica would discard that code and compile it again at the same moment, while clients wait. So
 * the comparisons start while HotSpot still collects its profiles. They become rare but never end,
 * since that would be another new branch. Owned by the data shard.
 */
final class EarlyComparisons {
  /** HotSpot profiles a method from its 200th call on, and optimizes it after about 5,000. */
  private static final int FIRST_APPEND = 256;

  private long appends;
  private long dueAppend = FIRST_APPEND;

  /** Counts an append of a leader, and returns whether its log should now be compared. */
  boolean isDueAfterAppend() {
    if (++appends < dueAppend) {
      return false;
    }
    dueAppend *= 2;
    return true;
  }
}
