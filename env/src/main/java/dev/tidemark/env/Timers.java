package dev.tidemark.env;

/**
 * The timers of one shard. Tasks run on the shard that scheduled them, ordered by due time and then
 * by scheduling order. A task may run late, but never early.
 */
public interface Timers {
  /** Runs {@code task} once, {@code delayMs} (0 or more) from now. */
  Timer schedule(long delayMs, Runnable task);

  /** A scheduled task. */
  interface Timer {
    /** Cancels the task. Does nothing if it has already run or been canceled. */
    void cancel();
  }
}
