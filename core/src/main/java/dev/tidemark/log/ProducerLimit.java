package dev.tidemark.log;

import dev.tidemark.env.Clock;
import dev.tidemark.log.common.AppendRejectedException;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the producer state of one shard's logs within the shard's share of the heap. Near the
 * limit, idle producers are evicted; at the limit, new producers are rejected. Active producers are
 * evicted only as a last resort, because a retry by an evicted producer could be written twice.
 * That last resort exists for followers, which cannot reject a producer.
 */
public final class ProducerLimit {
  private static final Logger LOG = LoggerFactory.getLogger(ProducerLimit.class);

  /**
   * Clients stop retrying within this time: librdkafka after 5 minutes, the Java client after 2.
   */
  static final long IDLE_MS = 300_000;

  /**
   * The minimum time between evictions of idle producers. Each eviction visits every producer, so
   * it is not repeated immediately even if it freed too few entries.
   */
  private static final long EVICTION_BACKOFF_MS = 10_000;

  private long maxProducers = Long.MAX_VALUE;
  private long freeEntries = Long.MAX_VALUE;
  private long reservedPerLog;
  private long nextEvictionMs = Long.MIN_VALUE;
  private boolean isRejecting;

  /** Counts the producers of all of the shard's logs, and evicts some if needed. */
  public void update(List<PartitionLog> logs, long max, Clock clock) {
    maxProducers = max;
    reservedPerLog =
        Math.max(ProducerEviction.MIN_PRODUCERS_PER_LOG, max / 8 / Math.max(1, logs.size()));
    freeEntries = max - count(logs);
    if (-freeEntries > max / 4) {
      long evicted = ProducerEviction.run(logs, max, Long.MAX_VALUE);
      freeEntries += evicted;
      if (evicted > 0) {
        LOG.warn(
            "Producer state exceeds its share of the heap, {} entries. Evicted the {} oldest; a retry by one of them may be written twice."
                + " Reuse producers, or raise -Xmx in TIDEMARK_HEAP_OPTS to that of the other brokers.",
            max,
            evicted);
      }
    } else if (isNearlyFull() && clock.monotonicMs() >= nextEvictionMs) {
      nextEvictionMs = clock.monotonicMs() + EVICTION_BACKOFF_MS;
      freeEntries += ProducerEviction.run(logs, max, clock.wallMs() - IDLE_MS);
    }
    isRejecting &= isNearlyFull();
  }

  private static long count(List<PartitionLog> logs) {
    return logs.stream().mapToLong(log -> log.producers().count()).sum();
  }

  /** Whether {@link #update} may have work to do even if nothing was appended. */
  public boolean isNearlyFull() {
    return freeEntries < maxProducers / 8;
  }

  /**
   * Called before a client's batch is appended. A log with few producers always accepts more, so
   * that short-lived producers of one topic do not lock out those of another.
   *
   * @throws AppendRejectedException if the producer is new to the log and the limit is reached
   */
  public void admit(PartitionLog log, long producerId) throws AppendRejectedException {
    if (log.producers().contains(producerId)) {
      return;
    }
    if (freeEntries > 0 || log.producers().count() < reservedPerLog) {
      freeEntries--;
      return;
    }
    String reason =
        "producer state has reached its share of the broker's heap, %d entries. Reuse producers, retry when others have been idle for %d minutes, or raise -Xmx in TIDEMARK_HEAP_OPTS."
            .formatted(maxProducers, IDLE_MS / 60_000);
    if (!isRejecting) {
      isRejecting = true;
      LOG.warn("New producers are rejected on partitions such as {}: {}", log.id(), reason);
    }
    throw new AppendRejectedException(
        Errors.THROTTLING_QUOTA_EXCEEDED,
        "%s rejects new producers: %s".formatted(log.id(), reason));
  }
}
