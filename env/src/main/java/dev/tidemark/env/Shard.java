package dev.tidemark.env;

/**
 * One thread's worth of the broker: it owns partitions and connections, and runs every event to its
 * end before the next, so nothing it owns needs a lock.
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
   * This shard in the time that applications live by: the age of records, the sessions of groups,
   * how long producers are remembered. It is the shard's own, unless a test moves it.
   */
  default Shard inApplicationTime() {
    return this;
  }

  /** The clock by which followers lag behind. It is the shard's own, unless a test moves it. */
  default Clock replicaClock() {
    return clock();
  }
}
