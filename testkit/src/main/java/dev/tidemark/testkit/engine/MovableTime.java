package dev.tidemark.testkit.engine;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A shard's clock and timers, which a test can advance. Any thread may read the clock; other
 * methods run on the shard unless noted.
 */
final class MovableTime implements Clock, Timers {
  private static final long NS_PER_MS = 1_000_000;

  private final Shard shard;
  private final AtomicLong aheadMs = new AtomicLong();
  private final AtomicLong wallAheadMs = new AtomicLong();
  private final Set<Task> tasks = new LinkedHashSet<>();

  MovableTime(Shard shard) {
    this.shard = shard;
  }

  @Override
  public long wallMs() {
    return shard.clock().wallMs() + wallAheadMs.get();
  }

  @Override
  public long monotonicNs() {
    return shard.clock().monotonicNs() + aheadMs.get() * NS_PER_MS;
  }

  @Override
  public Timer schedule(long delayMs, Runnable work) {
    Task task = new Task(monotonicMs() + Math.min(delayMs, Long.MAX_VALUE / 2), work);
    tasks.add(task);
    task.await(delayMs);
    return task;
  }

  /** Advances the clock. Timers that become due run as separate events, in deadline order. */
  void advance(long ms) {
    moveClock(ms);
    catchUp();
  }

  /** Advances only the clock; timers follow with {@link #catchUp}. Thread-safe. */
  void moveClock(long ms) {
    aheadMs.addAndGet(ms);
    wallAheadMs.addAndGet(ms);
  }

  /**
   * Resets the wall clock to real time. The monotonic clock stays ahead, so timers keep their
   * delays. Thread-safe.
   */
  void resetWallClock() {
    wallAheadMs.set(0);
  }

  Shard shard() {
    return shard;
  }

  /** Reschedules the timers by the current clock. */
  void catchUp() {
    long nowMs = monotonicMs();
    List<Task> all = new ArrayList<>(tasks);
    all.sort(Comparator.comparingLong(task -> task.dueMs)); // stable sort
    for (Task task : all) {
      task.timer.cancel();
      if (task.dueMs <= nowMs) {
        shard.execute(task::run);
      } else {
        task.await(task.dueMs - nowMs);
      }
    }
  }

  private final class Task implements Timer {
    private final long dueMs;
    private final Runnable work;
    private Timer timer = () -> {};

    Task(long dueMs, Runnable work) {
      this.dueMs = dueMs;
      this.work = work;
    }

    void await(long delayMs) {
      timer = shard.timers().schedule(delayMs, this::run);
    }

    void run() {
      if (tasks.remove(this)) {
        work.run();
      }
    }

    @Override
    public void cancel() {
      tasks.remove(this);
      timer.cancel();
    }
  }
}
