package dev.tidemark.quorum;

import dev.tidemark.env.Timers;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.raft.ExpirationService;

/** Creates futures that time out on the shard's timers. */
final class ShardExpiration implements ExpirationService {
  private final Timers timers;
  private final Runnable afterTimeout;

  /** {@code afterTimeout} runs after each timeout. */
  ShardExpiration(Timers timers, Runnable afterTimeout) {
    this.timers = timers;
    this.afterTimeout = afterTimeout;
  }

  @Override
  public <T> CompletableFuture<T> failAfter(long timeoutMs) {
    CompletableFuture<T> future = new CompletableFuture<>();
    if (timeoutMs < Integer.MAX_VALUE) { // MAX_VALUE or more means no timeout
      Timers.Timer timer = timers.schedule(timeoutMs, () -> fail(future, timeoutMs));
      var _ = future.whenComplete((value, failure) -> timer.cancel());
    }
    return future;
  }

  private void fail(CompletableFuture<?> future, long timeoutMs) {
    if (future.completeExceptionally(
        new TimeoutException("not completed within " + timeoutMs + " ms"))) {
      afterTimeout.run();
    }
  }
}
