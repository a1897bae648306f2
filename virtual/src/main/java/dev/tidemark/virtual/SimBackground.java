package dev.tidemark.virtual;

import dev.tidemark.env.Background;
import dev.tidemark.env.Reply;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The background queues of one {@link SimShard}. */
final class SimBackground implements Background {
  /** The maximum random delay before the task at the head of a queue starts, in microseconds. */
  private static final int MAX_DELAY_US = 2_000;

  private static final long NS_PER_US = 1_000;

  private final SimShard shard;
  private final SimNode node;
  private final String where;
  private final SeededRandomness durations;
  private final Map<String, ArrayDeque<Runnable>> queues = new HashMap<>();

  /**
   * Unwinds a paused task that must not resume. It is an Error so that the task does not catch it.
   */
  private static final class TaskAbandonedError extends Error {
    private static final long serialVersionUID = 1;

    TaskAbandonedError(@Nullable RuntimeException otherEventFailure) {
      super(null, otherEventFailure, false, false);
    }
  }

  SimBackground(SimShard shard, String where, SeededRandomness durations) {
    this.shard = shard;
    this.node = shard.node();
    this.where = where;
    this.durations = durations;
  }

  @Override
  public <T> void run(String queue, Work<T> work, Reply<T> reply) {
    ArrayDeque<Runnable> waiting = queues.computeIfAbsent(queue, key -> new ArrayDeque<>());
    waiting.add(() -> {
      if (shard.isAlive() && runTask(work, reply)) {
        waiting.remove();
        startFirst(queue, waiting);
      }
    });
    if (waiting.size() == 1) {
      startFirst(queue, waiting);
    }
  }

  private void startFirst(String queue, ArrayDeque<Runnable> waiting) {
    Runnable first = waiting.peek();
    if (first != null) {
      long delayNs = NS_PER_US * (1 + durations.nextInt(MAX_DELAY_US));
      if (queue.startsWith(REMOTE)) {
        delayNs += TimeUnit.MILLISECONDS.toNanos(node.drawRemoteDelayMs());
      }
      var _ = node.scheduler().after(delayNs, where, "work", first);
    }
  }

  /** Returns false if the process ended while the task was paused. */
  private <T> boolean runTask(Work<T> work, Reply<T> reply) {
    BackgroundPauses pauses = node.drawPauses();
    try {
      Runnable outcome = outcomeOf(work, reply, pauses);
      maybePause(pauses);
      node.leave();
      shard.execute(outcome);
      return true;
    } catch (TaskAbandonedError e) {
      if (e.getCause() instanceof RuntimeException otherEventFailure) {
        throw otherEventFailure;
      }
      return false;
    }
  }

  private <T> Runnable outcomeOf(Work<T> work, Reply<T> reply, @Nullable BackgroundPauses pauses) {
    enter(pauses);
    try {
      node.onPortCall(PortCall.START);
      T result = work.run();
      return () -> reply.succeed(result);
    } catch (Exception e) {
      return () -> reply.fail(e);
    }
  }

  private void enter(@Nullable BackgroundPauses pauses) {
    node.enter(new SimNode.Activity(shard, true, pauses == null ? null : () -> maybePause(pauses)));
  }

  private void maybePause(@Nullable BackgroundPauses pauses) {
    long pauseNs = pauses == null ? 0 : pauses.drawPauseNs();
    if (pauseNs == 0) {
      return;
    }
    node.leave();
    try {
      node.scheduler().pause(pauseNs, where);
    } catch (RuntimeException e) {
      throw new TaskAbandonedError(e);
    }
    if (!shard.isAlive()) {
      throw new TaskAbandonedError(null);
    }
    enter(pauses);
  }
}
