package dev.tidemark.transaction;

/**
 * The broker's configs for transactions.
 *
 * @param maxTimeoutMs {@code transaction.max.timeout.ms}
 * @param idExpirationMs {@code transactional.id.expiration.ms}
 * @param timeoutCheckIntervalMs {@code transaction.abort.timed.out.transaction.cleanup.interval.ms}
 * @param expirationCheckIntervalMs {@code
 *     transaction.remove.expired.transaction.cleanup.interval.ms}
 * @param concurrentWaitMs {@code add.partitions.to.txn.retry.backoff.max.ms}: how long a request
 *     waits for the previous transaction before it gets CONCURRENT_TRANSACTIONS
 * @param maxHeapBytes new transactional ids are rejected once the known ids use this much heap
 */
public record TransactionConfig(
    int maxTimeoutMs,
    int idExpirationMs,
    int timeoutCheckIntervalMs,
    int expirationCheckIntervalMs,
    int concurrentWaitMs,
    long maxHeapBytes) {}
