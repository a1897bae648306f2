package dev.tidemark.server;

import dev.tidemark.env.Shard;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A node's health, judged from outside its shards: a check is one small event on the shard that
 * serves, and blocks no thread.
 */
final class ProcessProbe {
  private final Shard serving;
  private final Duration timeout;
  private volatile Supplier<Optional<String>> readiness = Optional::empty;
  private volatile @Nullable String notServing = "the broker starts";
  private volatile @Nullable String fatalFailure;

  /**
   * @param serving the data shard of a broker; the control shard of a node that is none
   * @param timeout a shard that has not run an event after this long hangs
   */
  ProcessProbe(Shard serving, Duration timeout) {
    this.serving = serving;
    this.timeout = timeout;
  }

  /** The node has started; from now on {@code whyNotReady} decides, on the shard. */
  void onServing(Supplier<Optional<String>> whyNotReady) {
    readiness = whyNotReady;
    notServing = null;
  }

  void onStopping() {
    notServing = "the broker stops";
  }

  void onFatalFailure(String why) {
    fatalFailure = why;
  }

  boolean isServing() {
    return notServing == null;
  }

  /** Why the process should be restarted; empty if it is alive. */
  CompletableFuture<Optional<String>> whyDead() {
    return check(Optional::empty);
  }

  /** Why clients should go elsewhere; empty if they are served. */
  CompletableFuture<Optional<String>> whyNotReady() {
    String why = notServing;
    return why == null ? check(readiness) : CompletableFuture.completedFuture(Optional.of(why));
  }

  private CompletableFuture<Optional<String>> check(Supplier<Optional<String>> onShard) {
    String failure = fatalFailure;
    if (failure != null) {
      return CompletableFuture.completedFuture(Optional.of(failure));
    }
    return CompletableFuture.supplyAsync(onShard, serving::execute)
        .completeOnTimeout(
            Optional.of(
                serving.name() + " has not answered for " + timeout.toMillis() + " ms; it hangs"),
            timeout.toMillis(),
            TimeUnit.MILLISECONDS);
  }
}
