package dev.tidemark.server.link;

import java.util.Collection;
import java.util.Queue;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.errors.TimeoutException;

/**
 * Makes one admin call per group. Kafka before 3.0 has no batched FindCoordinator or OffsetFetch,
 * and the admin client's own fallback backs off for up to a second per group.
 */
final class GroupCalls {
  /** A call's timeout runs while it is queued in the client. */
  private static final int MAX_IN_FLIGHT = 64;

  private GroupCalls() {}

  /**
   * Returns once the last call has started. If the cluster stops responding, the rest fail unsent.
   */
  static <T> SortedMap<String, KafkaFuture<T>> start(
      Collection<String> groups, Function<String, KafkaFuture<T>> call)
      throws InterruptedException {
    Semaphore permits = new Semaphore(MAX_IN_FLIGHT);
    Queue<KafkaFuture<T>> timedOutInARow = new ConcurrentLinkedQueue<>();
    SortedMap<String, KafkaFuture<T>> results = new TreeMap<>();
    for (String group : groups) {
      KafkaFuture<T> timedOut = timedOutInARow.peek();
      if (timedOut != null && timedOutInARow.size() >= MAX_IN_FLIGHT) {
        results.put(group, timedOut);
        continue;
      }
      permits.acquire();
      KafkaFuture<T> result = call.apply(group);
      results.put(group, result);
      var _ =
          result.whenComplete((value, failure) -> {
            if (failure == null) {
              timedOutInARow.clear();
            } else if (failure instanceof TimeoutException
                || failure.getCause() instanceof TimeoutException) {
              timedOutInARow.add(result);
            }
            permits.release();
          });
    }
    return results;
  }
}
