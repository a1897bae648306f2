package dev.tidemark.virtual;

import dev.tidemark.env.Timers;
import java.time.Duration;
import java.util.Comparator;
import java.util.PriorityQueue;

/**
 * Timers on a {@link VirtualClock}. Tasks run only when the caller advances time, by due time and
 * then in the order of scheduling.
 */
public final class VirtualTimers implements Timers {
  /** Configs allow delays up to {@code Long.MAX_VALUE}, which would overflow a due time. */
  private static final long MAX_DELAY_MS = Duration.ofDays(100 * 365).toMillis();

  private static final Comparator<Task> ORDER =
      Comparator.<Task>comparingLong(task -> task.dueMs).thenComparingLong(task -> task.number);

  private final VirtualClock clock;
  private final PriorityQueue<Task> tasks = new PriorityQueue<>(ORDER);
  private long scheduled;

  public VirtualTimers(VirtualClock clock) {
    this.clock = clock;
  }

  @Override
  public Timer schedule(long delayMs, Runnable task) {
    Task entry = new Task(clock.monotonicMs() + boundedDelayMs(delayMs), scheduled++, task);
    tasks.add(entry);
    return entry;
  }

  static long boundedDelayMs(long delayMs) {
    if (delayMs < 0) {
      throw new IllegalArgumentException("The delay must not be negative, but is " + delayMs);
    }
    return Math.min(delayMs, MAX_DELAY_MS);
  }

  /** The milliseconds until the next task is due, or -1 if there is none. */
  public long untilNextMs() {
    Task next = tasks.peek();
    return next == null ? -1 : Math.max(0, next.dueMs - clock.monotonicMs());
  }

  /** Advances the clock to the next task and runs it. Returns false if there is none. */
  public boolean runNext() {
    long untilNextMs = untilNextMs();
    if (untilNextMs < 0) {
      return false;
    }
    clock.advanceMs(untilNextMs);
    Task next = tasks.remove();
    next.work.run();
    return true;
  }

  /** Advances the clock by {@code ms}, and runs each task that becomes due at its own time. */
  public void advanceMs(long ms) {
    long endMs = clock.monotonicMs() + ms;
    long untilNextMs = untilNextMs();
    while (untilNextMs >= 0 && clock.monotonicMs() + untilNextMs <= endMs) {
      runNext();
      untilNextMs = untilNextMs();
    }
    clock.advanceMs(Math.max(0, endMs - clock.monotonicMs()));
  }

  /** The number of pending tasks. */
  public int size() {
    return tasks.size();
  }

  private final class Task implements Timer {
    private final long dueMs;
    private final long number;
    private final Runnable work;

    Task(long dueMs, long number, Runnable work) {
      this.dueMs = dueMs;
      this.number = number;
      this.work = work;
    }

    @Override
    public void cancel() {
      tasks.remove(this);
    }
  }
}
