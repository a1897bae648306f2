package dev.tidemark.shard;

import java.util.function.Consumer;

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
}
