package dev.tidemark.cli.failover;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Records the sequence numbers and times at which canary records were acknowledged, or at which
 * they were read. Thread-safe.
 */
final class Arrivals {
  static final int BUCKET_MS = 50;

  private final BitSet sequences = new BitSet();
  private final Map<Long, Integer> buckets = new HashMap<>();
  private long lastMs;
  private long longestGapMs;
  private long gapStartMs;
  private int duplicates;

  synchronized void add(int sequence, long nowMs) {
    duplicates += sequences.get(sequence) ? 1 : 0;
    sequences.set(sequence);
    buckets.merge(nowMs / BUCKET_MS, 1, Integer::sum);
    if (nowMs - lastMs > longestGapMs) {
      longestGapMs = nowMs - lastMs;
      gapStartMs = lastMs;
    }
    lastMs = nowMs;
  }

  /** Discards the gaps measured during client startup. */
  synchronized void resetGap() {
    longestGapMs = 0;
  }

  synchronized long longestGapMs() {
    return longestGapMs;
  }

  /** Returns how much of the longest gap lies before this time. */
  synchronized long gapBeforeMs(long timeMs) {
    return Math.max(0, Math.min(longestGapMs, timeMs - gapStartMs));
  }

  synchronized int duplicates() {
    return duplicates;
  }

  /** Returns one more than the highest sequence number. */
  synchronized int end() {
    return sequences.length();
  }

  synchronized BitSet sequences() {
    return (BitSet) sequences.clone();
  }

  /** Returns the running total at the end of each bucket of the period. */
  synchronized List<Integer> timeline(long fromMs, long toMs) {
    List<Integer> totals = new ArrayList<>();
    int total = 0;
    for (long bucket = 0; bucket < toMs / BUCKET_MS; bucket++) {
      total += buckets.getOrDefault(bucket, 0);
      if (bucket >= fromMs / BUCKET_MS) {
        totals.add(total);
      }
    }
    return totals;
  }
}
