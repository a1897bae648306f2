package dev.tidemark.transaction;

import dev.tidemark.env.Clock;
import dev.tidemark.quota.ClientBudget;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Estimates the heap usage of transactional ids, and admits new ones within a {@link ClientBudget}.
 */
final class TransactionHeapUsage {
  private static final Logger LOG = LoggerFactory.getLogger(TransactionHeapUsage.class);
  private static final int ID_BYTES = 256;
  private static final long WARNING_INTERVAL_MS = 60_000;

  private final Clock clock;
  private final ClientBudget budget;
  private long nextWarningMs = Long.MIN_VALUE;

  TransactionHeapUsage(Clock clock, long maxBytes) {
    this.clock = clock;
    this.budget = new ClientBudget(maxBytes);
  }

  void add(String id) {
    budget.add(id, bytesOf(id));
  }

  void remove(String id) {
    budget.add(id, -bytesOf(id));
  }

  private static long bytesOf(String id) {
    return ID_BYTES + 2L * id.length();
  }

  /**
   * Whether the heap limit allows a new transactional id. A rejection is logged, because the
   * InitProducerId response has no error message.
   */
  boolean admit(String id, String client) {
    boolean isAdmitted = budget.admit(id, client);
    if (!isAdmitted && clock.monotonicMs() >= nextWarningMs) {
      nextWarningMs = clock.monotonicMs() + WARNING_INTERVAL_MS;
      LOG.warn(
          "New transactional ids are rejected: the known ones take their whole share of the heap, {} MiB."
              + " Reuse ids, lower transactional.id.expiration.ms, or raise -Xmx in TIDEMARK_HEAP_OPTS. The latest came from {}.",
          budget.limitBytes() >> 20,
          client);
    }
    return isAdmitted;
  }
}
