package dev.tidemark.transaction;

import dev.tidemark.env.Shard;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;

/**
 * Retries one verification while the transaction coordinator returns CONCURRENT_TRANSACTIONS. A
 * partition leader batches its verifications for a coordinator, so waiting here rather than inside
 * that request avoids delaying other transactional ids.
 */
final class ConcurrentRetry {
  /**
   * Each backoff is the time waited so far divided by this, so backing off adds at most a quarter
   * to the total wait.
   */
  private static final int BACKOFF_DIVISOR = 4;

  private final Shard shard;
  private final long maxWaitMs;
  private final Consumer<Consumer<Map<TopicPartition, Errors>>> request;
  private final Consumer<Map<TopicPartition, Errors>> done;
  private final long startMs;

  /** {@code request} sends the verification once, and passes on its results. */
  ConcurrentRetry(
      Shard shard,
      long maxWaitMs,
      Consumer<Consumer<Map<TopicPartition, Errors>>> request,
      Consumer<Map<TopicPartition, Errors>> done) {
    this.shard = shard;
    this.maxWaitMs = maxWaitMs;
    this.request = request;
    this.done = done;
    this.startMs = shard.clock().monotonicMs();
  }

  void send() {
    request.accept(this::onResults);
  }

  private void onResults(Map<TopicPartition, Errors> results) {
    long waitedMs = shard.clock().monotonicMs() - startMs;
    if (results.containsValue(Errors.CONCURRENT_TRANSACTIONS) && waitedMs < maxWaitMs) {
      long backoffMs = Math.max(1, Math.min(waitedMs / BACKOFF_DIVISOR, maxWaitMs - waitedMs));
      var _ = shard.timers().schedule(backoffMs, this::send);
    } else {
      done.accept(results);
    }
  }
}
