package dev.tidemark.virtual;

import dev.tidemark.env.Background;
import dev.tidemark.env.Clock;
import dev.tidemark.env.Randomness;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A shard that a test steps manually: events and background tasks wait in one queue and take no
 * time. For timing and interleavings drawn from a seed, use {@link SimShard}.
 */
public final class FakeShard implements Shard, Background {
  private final ArrayDeque<Runnable> events = new ArrayDeque<>();
  private final Map<String, ArrayDeque<Runnable>> waiting = new TreeMap<>();
  private @Nullable String heldQueues;
  private final VirtualClock clock;
  private final VirtualTimers timers;
  private Randomness randomness;
  private boolean current = true;

  /** A shard with a clock of its own. */
  public FakeShard() {
    this(new VirtualClock(1_000_000), 42);
  }

  public FakeShard(VirtualClock clock, long seed) {
    this.clock = clock;
    this.timers = new VirtualTimers(clock);
    this.randomness = new SeededRandomness(seed);
  }

  /** Runs one event. Returns false if there is none. */
  public boolean runNext() {
    Runnable event = events.poll();
    if (event == null) {
      return false;
    }
    event.run();
    return true;
  }

  /** Runs events, and those they cause, until none is left. */
  public void runAll() {
    while (!events.isEmpty()) {
      events.remove().run();
    }
  }

  /** Advances the clock. Each timer runs when it is due, followed by the events that it causes. */
  public void advance(long ms) {
    long endMs = clock.monotonicMs() + ms;
    runAll();
    while (timers.size() > 0 && timers.untilNextMs() <= endMs - clock.monotonicMs()) {
      timers.runNext();
      runAll();
    }
    clock.advanceMs(endMs - clock.monotonicMs());
  }

  /** Switches to another random stream, as a new process would. */
  public void reseed() {
    randomness = randomness.fork("next process");
  }

  /** Holds back the background tasks of all queues whose name starts with {@code queues}. */
  public void hold(String queues) {
    heldQueues = queues;
  }

  /**
   * Resumes the tasks that were held back or blocked on a hung disk, keeping each queue's order.
   */
  public void release() {
    heldQueues = null;
    waiting.values().forEach(events::addAll);
    waiting.clear();
  }

  @Override
  public <T> void run(String queue, Work<T> work, Reply<T> reply) {
    events.add(() -> runWork(queue, work, reply));
  }

  private <T> void runWork(String queue, Work<T> work, Reply<T> reply) {
    if ((heldQueues != null && queue.startsWith(heldQueues)) || waiting.containsKey(queue)) {
      wait(queue, work, reply);
      return;
    }
    T result;
    try {
      result = work.run();
    } catch (DiskFaults.DiskHangError e) {
      wait(queue, work, reply); // also blocks the queue's later tasks
      return;
    } catch (Exception e) {
      events.add(() -> reply.fail(e));
      return;
    }
    events.add(() -> reply.succeed(result));
  }

  private <T> void wait(String queue, Work<T> work, Reply<T> reply) {
    waiting
        .computeIfAbsent(queue, key -> new ArrayDeque<>())
        .add(() -> runWork(queue, work, reply));
  }

  @Override
  public String name() {
    return "fake";
  }

  @Override
  public void execute(Runnable event) {
    events.add(event);
  }

  @Override
  public boolean isCurrent() {
    return current;
  }

  /** Runs {@code action} as if on another thread. */
  public void runElsewhere(Runnable action) {
    current = false;
    try {
      action.run();
    } finally {
      current = true;
    }
  }

  @Override
  public Clock clock() {
    return clock;
  }

  @Override
  public VirtualTimers timers() {
    return timers;
  }

  @Override
  public Background background() {
    return this;
  }

  @Override
  public Randomness randomness() {
    return randomness;
  }
}
