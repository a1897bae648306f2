package dev.tidemark.env;

/**
 * One of the broker's event loops. A shard owns partitions and connections and runs each event to
 * completion, so the state that it owns needs no locks.
 */
public interface Shard {
  /** The name for threads, logs and metrics. */
  String name();

  /** Runs {@code event} on this shard after those queued before it. Callable from any thread. */
  void execute(Runnable event);

  /** True when the caller is an event of this shard. */
  boolean isCurrent();

  /**
   * Guards an entry point to state that this shard owns.
   *
   * @throws IllegalStateException if the caller is not an event of this shard
   */
  default void requireCurrent() {
    if (!isCurrent()) {
      throw new IllegalStateException("Shard " + name() + " is used from another thread");
    }
  }

  Clock clock();

  Timers timers();

  Background background();

  Randomness randomness();

  /**
   * A view of this shard that uses application time, which governs record age, group sessions and
   * producer expiration. Application time equals the shard's time unless a test advances it.
   */
  default Shard inApplicationTime() {
    return this;
  }

  /**
   * The clock that measures follower lag. It equals the shard's clock unless a test advances it.
   */
  default Clock replicaClock() {
    return clock();
  }
}
