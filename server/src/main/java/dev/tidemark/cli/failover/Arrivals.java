package dev.tidemark.cli.failover;

import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;

/** Which canary records were acknowledged, or read, and when. Thread-safe. */
final class Arrivals {
  static final int BUCKET_MS = 50;

  private final BitSet sequences = new BitSet();
  private final Map<Long, Integer> buckets = new HashMap<>();
  private long lastMs;
  private long longestGapMs;
  private int duplicates;

  synchronized void add(int sequence, long nowMs) {
    duplicates += sequences.get(sequence) ? 1 : 0;
    sequences.set(sequence);
    buckets.merge(nowMs / BUCKET_MS, 1, Integer::sum);
    longestGapMs = Math.max(longestGapMs, nowMs - lastMs);
    lastMs = nowMs;
  }

  /** Forgets the gaps of the clients' startup. */
  synchronized void resetGap() {
    longestGapMs = 0;
  }

  synchronized long longestGapMs() {
    return longestGapMs;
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

  synchronized List<Integer> timeline(long fromMs, long toMs) {
    return LongStream.range(fromMs / BUCKET_MS, toMs / BUCKET_MS)
        .mapToObj(bucket -> buckets.getOrDefault(bucket, 0))
        .toList();
  }
}
