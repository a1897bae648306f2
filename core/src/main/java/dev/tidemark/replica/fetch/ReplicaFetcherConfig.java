package dev.tidemark.replica.fetch;

/**
 * The config of a replica fetcher.
 *
 * @param maxWaitMs {@code replica.fetch.wait.max.ms}: how long a leader may wait for data
 * @param minBytes {@code replica.fetch.min.bytes}: how much data ends that wait
 * @param maxBytes {@code replica.fetch.response.max.bytes}: the limit per response, which a first
 *     batch may exceed
 * @param partitionMaxBytes {@code replica.fetch.max.bytes}: the same limit per partition
 * @param backoffMs {@code replica.fetch.backoff.ms}: the backoff after an error
 * @param timeoutMs {@code replica.socket.timeout.ms}: the request timeout
 */
public record ReplicaFetcherConfig(
    int maxWaitMs,
    int minBytes,
    int maxBytes,
    int partitionMaxBytes,
    long backoffMs,
    long timeoutMs) {
  private static final ReplicaFetcherConfig DEFAULTS =
      new ReplicaFetcherConfig(500, 1, 10 << 20, 1 << 20, 1000, 30_000);

  /** Kafka's defaults. */
  public static ReplicaFetcherConfig defaults() {
    return DEFAULTS;
  }
}
