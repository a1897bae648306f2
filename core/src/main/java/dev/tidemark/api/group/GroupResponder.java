package dev.tidemark.api.group;

import dev.tidemark.group.Detour;
import dev.tidemark.network.Request;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.protocol.ApiMessage;

/** Completes requests with the results of the group coordinator's futures, on the data shard. */
final class GroupResponder {
  private GroupResponder() {}

  /** Responds once {@code future} completes; {@code response} converts its result. */
  static <T> void whenDone(
      Request request, CompletableFuture<T> future, Function<T, ApiMessage> response) {
    thenRun(request, future, result -> request.respond(response.apply(result)));
  }

  static <T extends ApiMessage> void whenDone(Request request, CompletableFuture<T> future) {
    whenDone(request, future, result -> result);
  }

  /** Runs {@code step} with the result of {@code future}, or fails the request. */
  static <T> void thenRun(Request request, CompletableFuture<T> future, Consumer<T> step) {
    // The returned future is not needed: the connection handles a failure to respond.
    var _ =
        future.whenComplete((result, failure) ->
            Detour.onShard(() -> {
              if (failure != null) {
                request.fail(cause(failure));
              } else {
                request.runContinuation(() -> step.accept(result));
              }
            }));
  }

  /** Unwraps a CompletionException. */
  static Throwable cause(Throwable failure) {
    Throwable cause = failure.getCause();
    return failure instanceof CompletionException && cause != null ? cause : failure;
  }
}
