package dev.tidemark.log;

import java.io.IOException;
import java.util.List;

/**
 * Evicts producers. Only the logs with the most producers lose any, so that short-lived producers
 * of one topic do not displace those of another.
 */
final class ProducerEviction {
  static final int MIN_PRODUCERS_PER_LOG = 8;

  private ProducerEviction() {}

  /**
   * Evicts down to three quarters of {@code maxProducers}, so that the next eviction is not due
   * immediately. Spares producers that wrote after {@code idleSinceMs}. Returns the number evicted.
   */
  static long run(List<PartitionLog> logs, long maxProducers, long idleSinceMs) {
    int keep = largestShare(logs, maxProducers - maxProducers / 4);
    long evicted = 0;
    for (PartitionLog log : logs) {
      int before = log.producers().count();
      try {
        if (before > keep) {
          log.evictProducers(keep, idleSinceMs);
        }
      } catch (IOException e) {
        log.status().failureLog().warn("Recording the evicted producers", e);
      }
      evicted += before - log.producers().count();
    }
    return evicted;
  }

  /**
   * The largest number of producers per log at which all logs together have at most {@code total}
   * producers.
   */
  private static int largestShare(List<PartitionLog> logs, long total) {
    int[] counts = logs.stream().mapToInt(log -> log.producers().count()).sorted().toArray();
    long remaining = total;
    for (int i = 0; i < counts.length; i++) {
      long share = remaining / (counts.length - i);
      if (counts[i] > share) {
        return (int) Math.max(MIN_PRODUCERS_PER_LOG, share);
      }
      remaining -= counts[i];
    }
    return Integer.MAX_VALUE;
  }
}
