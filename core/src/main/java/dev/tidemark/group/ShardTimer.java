package dev.tidemark.group;

import dev.tidemark.env.Shard;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.server.util.timer.Timer;
import org.apache.kafka.server.util.timer.TimerTask;
import org.apache.kafka.server.util.timer.TimerTaskEntry;

/**
 * Adapts a shard's timers to Kafka's {@link Timer}. Tasks that are due within the same 10 ms share
 * one timer. Nearly all tasks are timeouts that get cancelled without any notification, so
 * cancelled entries are swept whenever the number of entries has doubled.
 */
final class ShardTimer implements Timer {
  private static final long TICK_MS = 10;

  /** How many entries may accumulate before the first sweep. */
  private static final int MIN_SWEEP_SIZE = 1024;

  private final Shard shard;
  private final Consumer<TimerTask> runner;
  private final Map<Long, List<TimerTaskEntry>> ticks = new TreeMap<>();
  private int size;
  private int sweepAt = MIN_SWEEP_SIZE;
  private boolean closed;

  ShardTimer(Shard shard) {
    this(shard, TimerTask::run);
  }

  ShardTimer(Shard shard, Consumer<TimerTask> runner) {
    this.shard = shard;
    this.runner = runner;
  }

  @Override
  public void add(TimerTask task) {
    // Create the entry now, even within a detour, because a task can be canceled only once it has
    // an entry.
    TimerTaskEntry entry =
        new TimerTaskEntry(task, shard.clock().monotonicMs() + Math.max(0, task.delayMs));
    Detour.onShard(() -> schedule(entry));
  }

  private void schedule(TimerTaskEntry entry) {
    if (closed) {
      return;
    }
    long nowMs = shard.clock().monotonicMs();
    long tick = (Math.max(nowMs, entry.expirationMs) + TICK_MS - 1) / TICK_MS;
    List<TimerTaskEntry> entries = ticks.get(tick);
    if (entries == null) {
      entries = new ArrayList<>(2);
      ticks.put(tick, entries);
      shard.timers().schedule(tick * TICK_MS - nowMs, () -> fire(tick));
    }
    entries.add(entry);
    size++;
    if (size >= sweepAt) {
      sweep();
    }
  }

  private void fire(long tick) {
    List<TimerTaskEntry> entries = ticks.remove(tick);
    if (entries == null || closed) {
      return;
    }
    size -= entries.size();
    for (TimerTaskEntry entry : entries) {
      if (!entry.cancelled()) {
        runner.accept(entry.timerTask);
      }
    }
  }

  private void sweep() {
    size = 0;
    for (List<TimerTaskEntry> entries : ticks.values()) {
      entries.removeIf(TimerTaskEntry::cancelled);
      size += entries.size();
    }
    sweepAt = 2 * size + MIN_SWEEP_SIZE;
  }

  @Override
  public boolean advanceClock(long timeoutMs) {
    return false; // the shard's timers fire by themselves
  }

  @Override
  public int size() {
    return size;
  }

  @Override
  public void close() {
    closed = true;
    ticks.clear();
    size = 0;
  }
}
