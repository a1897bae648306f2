package dev.tidemark.metadata;

/** The callback for one controller call. Exactly one method is called, on the control shard. */
public interface Reply<T> {
  /** The change is durable and published to the data shard. */
  void succeed(T result);

  /** The whole call failed. Errors of single items are in the result instead. */
  void fail(Throwable cause);
}
