package dev.tidemark.env;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Runs slow work that must not block a shard: syncs, recovery, deletions and cold reads. Tasks in
 * one queue run one at a time, in submission order; tasks in different queues may run concurrently.
 * The reply runs as an event of the submitting shard. A crash drops pending tasks, and their
 * replies never run.
 */
public interface Background {
  /**
   * The prefix of the queues of the coordinators' events. They have threads of their own, so that
   * heartbeats and commits do not wait for a slow disk. Their tasks must not block.
   */
  String GROUP_EVENTS = "group events";

  /**
   * The prefix of the queues whose tasks call an {@link ObjectStore}. They may block for as long as
   * the store hangs, so they take no thread from other queues, and shutdown does not wait for them.
   */
  String REMOTE = "remote ";

  /** Runs {@code work} off the shard, then {@code reply} on it. */
  <T> void run(String queue, Work<T> work, Reply<T> reply);

  /**
   * Runs work that releases a resource. If the task cannot be submitted, or fails before {@code
   * work} starts, {@code release} does so instead, on the shard.
   */
  default <T> void runOrRelease(String queue, Work<T> work, Runnable release, Reply<T> reply) {
    AtomicBoolean hasStarted = new AtomicBoolean();
    try {
      run(
          queue,
          () -> {
            hasStarted.set(true);
            return work.run();
          },
          reply.via(callback -> {
            if (!hasStarted.get()) {
              release.run();
            }
            callback.run();
          }));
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

  /** Tells a watchdog, from any thread, that a task with very many steps is slow and not hung. */
  default void onProgress() {}
}
