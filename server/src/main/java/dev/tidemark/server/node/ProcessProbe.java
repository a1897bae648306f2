package dev.tidemark.server.node;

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
 * Checks a node's health from outside its shards. A check is one small event on each serving shard,
 * and blocks no thread.
 */
final class ProcessProbe {
  private static final String STOPPING = "the broker is shutting down";

  private final List<? extends Shard> serving;
  private final Duration timeout;
  private volatile Supplier<Optional<String>> readiness = Optional::empty;
  private volatile Supplier<Optional<String>> limitation = Optional::empty;
  private volatile Supplier<CompletableFuture<Optional<String>>> catchUp = this::checkReadiness;
  private volatile UnaryOperator<String> explanation = reason -> reason;
  private volatile @Nullable String notServing = "the broker is starting";
  private volatile @Nullable String fatalFailure;
  private volatile @Nullable String internalError;

  /**
   * @param serving a broker's data shards, or the control shard of a controller-only node
   * @param timeout a shard that has not run the check after this long counts as hung
   */
  ProcessProbe(List<? extends Shard> serving, Duration timeout) {
    this.serving = serving;
    this.timeout = timeout;
  }

  /**
   * Called after startup. From then on, {@code notReadyReason} decides readiness, and {@code
   * limitedReason} whether a ready node serves in full. Both run on the first shard.
   */
  void onServing(
      Supplier<Optional<String>> notReadyReason, Supplier<Optional<String>> limitedReason) {
    limitation = limitedReason;
    readiness = notReadyReason;
    notServing = null;
  }

  /**
   * Sets a function that adds details to the reason for not being ready. It may run on any thread.
   */
  void explainWith(UnaryOperator<String> addDetails) {
    explanation = addDetails;
  }

  /** Sets what {@link #checkSync} runs on {@code shard}. Call before {@link #onServing}. */
  void checkSyncWith(Shard shard, Supplier<Optional<String>> behindReason) {
    catchUp = () -> check(shard, behindReason);
  }

  void onStopping() {
    notServing = STOPPING;
  }

  void onFatalFailure(String problem) {
    fatalFailure = problem;
  }

  /**
   * Records an internal error. The node keeps serving what it can, but reports that it is not ready
   * until it is restarted.
   */
  void onInternalError(String problem) {
    if (internalError == null) {
      internalError = problem;
    }
  }

  boolean isStopping() {
    return STOPPING.equals(notServing);
  }

  boolean isServing() {
    return notServing == null;
  }

  /** Returns the reason to restart the process; empty if it is alive. */
  CompletableFuture<Optional<String>> checkLiveness() {
    return check(Optional::empty);
  }

  /** Returns the reason why the node is not ready for clients; empty if it is ready. */
  CompletableFuture<Optional<String>> checkReadiness() {
    String problem = notServing;
    problem = problem == null ? internalError : problem;
    return (problem == null
            ? check(readiness)
            : CompletableFuture.completedFuture(Optional.of(problem)))
        .thenApply(reason -> reason.map(explanation));
  }

  /** Returns why the node is not ready, or has not caught up since its start; otherwise empty. */
  CompletableFuture<Optional<String>> checkSync() {
    return checkReadiness()
        .thenCompose(problem ->
            problem.isPresent() ? CompletableFuture.completedFuture(problem) : catchUp.get());
  }

  /** Returns why a ready node does not serve in full; empty if it does. */
  CompletableFuture<Optional<String>> checkLimitation() {
    return check(serving.get(0), limitation).thenApply(reason -> reason.map(explanation));
  }

  private CompletableFuture<Optional<String>> check(Supplier<Optional<String>> onShard) {
    String failure = fatalFailure;
    if (failure != null) {
      return CompletableFuture.completedFuture(Optional.of(failure));
    }
    CompletableFuture<Optional<String>> result = check(serving.get(0), onShard);
    for (Shard other : serving.subList(1, serving.size())) {
      result =
          result.thenCombine(
              check(other, Optional::empty), (problem, next) -> problem.or(() -> next));
    }
    return result;
  }

  private CompletableFuture<Optional<String>> check(
      Shard shard, Supplier<Optional<String>> onShard) {
    return CompletableFuture.supplyAsync(onShard, shard::execute)
        .completeOnTimeout(
            Optional.of(
                shard.name()
                    + " has not responded for "
                    + timeout.toMillis()
                    + " ms; it may be hung"),
            timeout.toMillis(),
            TimeUnit.MILLISECONDS);
  }
}
