package dev.tidemark.group;

import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * Runs the coordinator's tasks in the background. The tasks match regular expressions against all
 * topics, which can take seconds, and Kafka designed them to run on another thread.
 */
final class ShardExecutor extends AbstractExecutorService {
  private static final String QUEUE = "group coordinator";

  private final Shard shard;
  private volatile boolean shutdown;

  ShardExecutor(Shard shard) {
    this.shard = shard;
  }

  @Override
  public void execute(Runnable task) {
    if (shutdown) {
      throw new RejectedExecutionException("The group coordinator is stopped");
    }
    Detour.onShard(() -> start(task));
  }

  private void start(Runnable task) {
    shard
        .background()
        .run(
            QUEUE,
            () -> {
              if (!shutdown) {
                task.run();
              }
              return task;
            },
            Reply.onFailure(failure -> {
              throw new IllegalStateException("A task of the group coordinator failed", failure);
            }));
  }

  @Override
  public void shutdown() {
    shutdown = true;
  }

  @Override
  public List<Runnable> shutdownNow() {
    shutdown = true;
    return List.of();
  }

  @Override
  public boolean isShutdown() {
    return shutdown;
  }

  @Override
  public boolean isTerminated() {
    return shutdown;
  }

  @Override
  public boolean awaitTermination(long timeout, TimeUnit unit) {
    return true; // a shard must not wait, and a late result is rejected
  }
}
