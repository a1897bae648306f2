package dev.tidemark.server;

import dev.tidemark.env.Shard;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A node's health, judged from outside its shards: a check is one small event on each shard that
 * serves, and blocks no thread.
 */
final class ProcessProbe {
  private final List<? extends Shard> serving;
  private final Duration timeout;
  private volatile Supplier<Optional<String>> readiness = Optional::empty;
  private volatile UnaryOperator<String> explanation = reason -> reason;
  private volatile @Nullable String notServing = "the broker starts";
  private volatile @Nullable String fatalFailure;
  private volatile @Nullable String internalError;

  /**
   * @param serving the data shards of a broker; the control shard of a node that is none
   * @param timeout a shard that has not run an event after this long hangs
   */
  ProcessProbe(List<? extends Shard> serving, Duration timeout) {
    this.serving = serving;
    this.timeout = timeout;
  }

  /** The node has started; from now on {@code whyNotReady} decides, on the first shard. */
  void onServing(Supplier<Optional<String>> whyNotReady) {
    readiness = whyNotReady;
    notServing = null;
  }

  /** {@code more} adds what else is known to a reason for not being ready; on any thread. */
  void explainWith(UnaryOperator<String> more) {
    explanation = more;
  }

  void onStopping() {
    notServing = "the broker stops";
  }

  void onFatalFailure(String why) {
    fatalFailure = why;
  }

  /** The node serves what it still can, but is not ready again before a restart. */
  void onInternalError(String why) {
    if (internalError == null) {
      internalError = why;
    }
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
    why = why == null ? internalError : why;
    return (why == null ? check(readiness) : CompletableFuture.completedFuture(Optional.of(why)))
        .thenApply(reason -> reason.map(explanation));
  }

  private CompletableFuture<Optional<String>> check(Supplier<Optional<String>> onShard) {
    String failure = fatalFailure;
    if (failure != null) {
      return CompletableFuture.completedFuture(Optional.of(failure));
    }
    CompletableFuture<Optional<String>> result = check(serving.get(0), onShard);
    for (Shard other : serving.subList(1, serving.size())) {
      result = result.thenCombine(check(other, Optional::empty), (why, next) -> why.or(() -> next));
    }
    return result;
  }

  private CompletableFuture<Optional<String>> check(
      Shard shard, Supplier<Optional<String>> onShard) {
    return CompletableFuture.supplyAsync(onShard, shard::execute)
        .completeOnTimeout(
            Optional.of(
                shard.name() + " has not answered for " + timeout.toMillis() + " ms; it hangs"),
            timeout.toMillis(),
            TimeUnit.MILLISECONDS);
  }
}
