package dev.tidemark.repair.compare;

import dev.tidemark.env.Timers;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Runs a round in every interval, and spreads its items over up to half of that interval. The
 * comparisons of all logs at once would take the cores from requests on every replica at the same
 * moment. Owned by the data shard.
 */
final class Rounds<T> {
  /**
   * Long enough for a small comparison across zones to end. Those of the next step then start
   * together for all followers, and share the leader's digest.
   */
  private static final long STEP_INTERVAL_MS = 200;

  private final Timers timers;
  private final long intervalMs;
  private final Supplier<List<T>> due;
  private final Consumer<T> action;
  private boolean isStopped;

  /** {@code due} is called at the start of each round, and {@code action} once for each item. */
  Rounds(Timers timers, long intervalMs, Supplier<List<T>> due, Consumer<T> action) {
    this.timers = timers;
    this.intervalMs = intervalMs;
    this.due = due;
    this.action = action;
  }

  /** The first round starts after one interval. */
  void start() {
    schedule(intervalMs, this::startRound);
  }

  void stop() {
    isStopped = true;
  }

  private void startRound() {
    start();
    List<T> items = due.get();
    long maxSteps = Math.max(1, intervalMs / 2 / STEP_INTERVAL_MS);
    step(items, (int) ((items.size() + maxSteps - 1) / maxSteps));
  }

  private void step(List<T> items, int stepSize) {
    int size = Math.min(stepSize, items.size());
    if (size < items.size()) { // first, so that an exception does not end the round
      schedule(STEP_INTERVAL_MS, () -> step(items.subList(size, items.size()), stepSize));
    }
    items.subList(0, size).forEach(action);
  }

  private void schedule(long delayMs, Runnable task) {
    timers.schedule(
        delayMs,
        () -> {
          if (!isStopped) {
            task.run();
          }
        });
  }
}
