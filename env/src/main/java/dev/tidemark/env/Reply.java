package dev.tidemark.env;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The callback for an asynchronous call that returns a value or fails. Exactly one method is
 * called, once. Each method that accepts a reply documents the shard on which the reply is called.
 */
public interface Reply<T> {
  void succeed(T result);

  /** The whole call failed. Errors of single items are in the result instead. */
  void fail(Throwable cause);

  static <T> Reply<T> of(Consumer<T> onSuccess, Consumer<Throwable> onFailure) {
    return new Reply<>() {
      @Override
      public void succeed(T result) {
        onSuccess.accept(result);
      }

      @Override
      public void fail(Throwable cause) {
        onFailure.accept(cause);
      }
    };
  }

  /** A reply that runs {@code afterEither} last, unless the callback before it has thrown. */
  static <T> Reply<T> of(
      Consumer<T> onSuccess, Consumer<Throwable> onFailure, Runnable afterEither) {
    return of(onSuccess, onFailure)
        .via(callback -> {
          callback.run();
          afterEither.run();
        });
  }

  /** A reply that does nothing on success. */
  static <T> Reply<T> onFailure(Consumer<Throwable> onFailure) {
    return of(result -> {}, onFailure);
  }

  /** A reply that ignores the result. {@code action} receives null on success. */
  static <T> Reply<T> whenDone(Consumer<@Nullable Throwable> action) {
    return of(result -> action.accept(null), action);
  }

  /** A reply that completes this one through {@code runner}, such as another shard or a guard. */
  default Reply<T> via(Consumer<Runnable> runner) {
    return of(
        result -> runner.accept(() -> succeed(result)), cause -> runner.accept(() -> fail(cause)));
  }
}
