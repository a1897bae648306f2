package dev.tidemark.log;

import java.io.IOException;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the producer state of all logs within the heap. Only the logs with the most producers lose
 * any, so that short-lived producers of one topic do not displace those of another.
 */
public final class ProducerEviction {
  private static final Logger LOG = LoggerFactory.getLogger(ProducerEviction.class);
  private static final int MIN_PRODUCERS_PER_LOG = 8;

  private ProducerEviction() {}

  /** Evicts down to three quarters of {@code maxProducers}, so that it is not due again at once. */
  public static void run(List<PartitionLog> logs, long maxProducers) {
    int keep = largestShare(logs, maxProducers - maxProducers / 4);
    List<PartitionLog> crowded =
        logs.stream().filter(log -> log.producers().count() > keep).toList();
    if (crowded.isEmpty()) {
      return;
    }
    LOG.warn(
        "Producer state exceeds its share of the heap, {} entries. {} partitions, such as {}, keep only their latest {} producers;"
            + " a retry by an older one may be written twice. Reuse producers, lower producer.id.expiration.ms, or raise -Xmx in TIDEMARK_HEAP_OPTS.",
        maxProducers,
        crowded.size(),
        crowded.get(0).id(),
        keep);
    for (PartitionLog log : crowded) {
      try {
        log.evictProducers(keep);
      } catch (IOException e) {
        log.faults().tell("Recording the evicted producers", e);
      }
    }
  }

  /** The largest limit per log under which all logs together have at most {@code total}. */
  private static int largestShare(List<PartitionLog> logs, long total) {
    int[] counts = logs.stream().mapToInt(log -> log.producers().count()).sorted().toArray();
    long left = total;
    for (int i = 0; i < counts.length; i++) {
      long share = left / (counts.length - i);
      if (counts[i] > share) {
        return (int) Math.max(MIN_PRODUCERS_PER_LOG, share);
      }
      left -= counts[i];
    }
    return Integer.MAX_VALUE;
  }
}
