package dev.tidemark.env;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Runs slow work that must not block a shard: syncs, recovery, deletions and cold reads. Tasks in
 * one queue run one at a time, in submission order; tasks in different queues may run concurrently.
 * The completion runs as an event of the submitting shard. A crash drops pending tasks, and their
 * completions never run.
 */
public interface Background {
  /**
   * The queue of the group coordinator's events. It has a thread of its own, so that heartbeats and
   * commits do not wait for a slow disk. Its tasks must not block.
   */
  String GROUP_EVENTS = "group events";

  /** Runs {@code work} off the shard, then {@code completion} on it. */
  <T> void run(String queue, Work<T> work, Completion<T> completion);

  /**
   * Runs work that releases a resource. If the task cannot be submitted, or fails before {@code
   * work} starts, {@code release} does so instead, on the shard.
   */
  default <T> void runOrRelease(
      String queue, Work<T> work, Runnable release, Completion<T> completion) {
    AtomicBoolean hasStarted = new AtomicBoolean();
    try {
      run(
          queue,
          () -> {
            hasStarted.set(true);
            return work.run();
          },
          (result, failure) -> {
            if (!hasStarted.get()) {
              release.run();
            }
            completion.onDone(result, failure);
          });
    } catch (RuntimeException e) {
      if (!hasStarted.get()) {
        release.run();
      }
      throw e;
    }
  }

  /** The part that runs off the shard. It must not touch state that the shard owns. */
  @FunctionalInterface
  interface Work<T> {
    T run() throws IOException;
  }

  /** The callback that runs on the shard afterwards. Exactly one of its arguments is non-null. */
  @FunctionalInterface
  interface Completion<T> {
    void onDone(@Nullable T result, @Nullable Throwable failure);
  }
}
