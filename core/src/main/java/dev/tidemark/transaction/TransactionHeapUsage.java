package dev.tidemark.transaction;

import dev.tidemark.env.Clock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Estimates the heap usage of transactional ids, and admits new ones while it is below the limit.
 */
final class TransactionHeapUsage {
  private static final Logger LOG = LoggerFactory.getLogger(TransactionHeapUsage.class);
  private static final int ID_BYTES = 256;
  private static final long WARNING_INTERVAL_MS = 60_000;

  private final Clock clock;
  private final long maxBytes;
  private long usedBytes;
  private long nextWarningMs = Long.MIN_VALUE;

  TransactionHeapUsage(Clock clock, long maxBytes) {
    this.clock = clock;
    this.maxBytes = maxBytes;
  }

  void add(String id) {
    usedBytes += bytesOf(id);
  }

  void remove(String id) {
    usedBytes -= bytesOf(id);
  }

  private static long bytesOf(String id) {
    return ID_BYTES + 2L * id.length();
  }

  /**
   * Whether the heap limit allows a new transactional id. A rejection is logged, because the
   * InitProducerId response has no error message.
   */
  boolean admitsNewId() {
    if (usedBytes >= maxBytes && clock.monotonicMs() >= nextWarningMs) {
      nextWarningMs = clock.monotonicMs() + WARNING_INTERVAL_MS;
      LOG.warn(
          "New transactional ids are rejected: the known ones take their whole share of the heap, {} MiB."
              + " Reuse ids, lower transactional.id.expiration.ms, or raise -Xmx in TIDEMARK_HEAP_OPTS.",
          maxBytes >> 20);
    }
    return usedBytes < maxBytes;
  }
}
