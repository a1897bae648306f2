package dev.tidemark.client;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.IntFunction;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.errors.TimeoutException;

/**
 * Sends a slow admin request again while still waiting for the earlier attempts. The admin client
 * sends each copy to a broker with nothing in flight, so a call does not have to wait out the
 * request timeout on one frozen broker.
 */
final class HedgedRequest {
  private static final long FIRST_WAIT_MS = 100;
  private static final long MAX_WAIT_MS = 1_000;

  private HedgedRequest() {}

  /**
   * Returns the first response. The argument of {@code request} is the attempt's timeout in
   * milliseconds.
   */
  static <T> T call(IntFunction<KafkaFuture<T>> request, Deadline deadline, String awaited) {
    CompletableFuture<T> first = new CompletableFuture<>();
    for (long waitMs = FIRST_WAIT_MS; ; waitMs = Math.min(2 * waitMs, MAX_WAIT_MS)) {
      deadline.check(awaited);
      var _ =
          request
              .apply((int) deadline.remainingMs())
              .whenComplete((value, error) -> {
                Throwable cause = error instanceof CompletionException ? error.getCause() : error;
                if (cause == null) {
                  first.complete(value);
                } else if (!(cause instanceof TimeoutException)) {
                  first.completeExceptionally(cause);
                }
              });
      T response = deadline.poll(first, waitMs);
      if (response != null) {
        return response;
      }
    }
  }
}
