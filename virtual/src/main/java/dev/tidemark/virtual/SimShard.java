package dev.tidemark.virtual;

import dev.tidemark.env.Background;
import dev.tidemark.env.Clock;
import dev.tidemark.env.Randomness;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * A shard in virtual time. It runs one event at a time, and each event takes a short random time,
 * during which later events wait. A message's send time includes the time that the sending event
 * has used so far.
 */
public final class SimShard implements Shard, Timers, Background {
  /** The maximum random duration of an event, in microseconds. */
  private static final int MAX_EVENT_US = 20;

  private static final long NS_PER_US = 1_000;

  private final SimNode node;
  private final SimNode.Incarnation process;
  private final String name;
  private final String where;
  private final SeededRandomness randomness;
  private final SeededRandomness durations;
  private final ArrayDeque<Runnable> ready = new ArrayDeque<>();
  private final SimBackground background;
  private final SimNode.Activity inEvent;
  private Runnable afterEach = () -> {};
  private long busyUntilNs;
  private boolean turnScheduled;
  private boolean frozen;
  private boolean running;
  private boolean stalled;
  private boolean maySync = true;
  private @Nullable SimShard delayedSender;
  private long senderDelayNs;
  private long lastDelayedArrivalNs;

  SimShard(SimNode node, SimNode.Incarnation process, String name, SeededRandomness randomness) {
    this.node = node;
    this.process = process;
    this.name = name;
    this.where = node.host() + "/" + name;
    this.randomness = randomness;
    this.durations = randomness.fork("durations");
    this.background = new SimBackground(this, where, durations);
    this.inEvent = new SimNode.Activity(this, false, null);
  }

  @Override
  public String name() {
    return name;
  }

  SimNode node() {
    return node;
  }

  boolean isAlive() {
    return process.isAlive();
  }

  /** Runs {@code check} after each event, unless the event ended the process. */
  public void afterEach(Runnable check) {
    afterEach = check;
  }

  /**
   * Makes any later sync within an event of this shard end the run with an {@link AssertionError}.
   */
  public void forbidSyncs() {
    maySync = false;
  }

  void onSync(String path) {
    if (running && !maySync) {
      throw new AssertionError(
          "%s syncs %s, which stalls all its clients; move that to the background"
              .formatted(where, path));
    }
  }

  // --- events ---

  @Override
  public void execute(Runnable event) {
    node.onPortCall(PortCall.EXECUTE);
    long delayNs = 0;
    if (delayedSender != null && delayedSender.running) {
      long nowNs = node.scheduler().nowNs();
      lastDelayedArrivalNs = Math.max(lastDelayedArrivalNs, nowNs + senderDelayNs);
      delayNs = lastDelayedArrivalNs - nowNs;
    }
    after(delayNs, "event", () -> start(event));
  }

  /** Delays the messages from another shard by {@code ns}, preserving their order. */
  public void delayFrom(SimShard other, long ns) {
    delayedSender = other;
    senderDelayNs = ns;
  }

  /** Stalls or resumes this shard alone, independently of its process. */
  public void stall(boolean isStalled) {
    stalled = isStalled;
    scheduleTurn();
  }

  /** Whether the shard is stalled or its process frozen. */
  public boolean isSuspended() {
    return frozen || stalled;
  }

  /** Runs {@code event} on this shard, {@code delayNs} after the caller's current time. */
  void after(long delayNs, String what, Runnable event) {
    var _ = scheduleEvent(delayNs, what, event);
  }

  private Scheduler.Event scheduleEvent(long delayNs, String what, Runnable event) {
    return node.scheduler().after(delayNs, where, what, () -> arrive(event));
  }

  /**
   * Runs {@code event} as soon as this shard is free, possibly immediately. Call this from a
   * scheduler event, never from a shard's event.
   */
  void arrive(Runnable event) {
    if (process.isAlive()) {
      ready.add(event);
      if (!turnScheduled && !isSuspended() && busyUntilNs <= node.scheduler().nowNs()) {
        turn();
      } else {
        scheduleTurn();
      }
    }
  }

  /**
   * Like {@link #arrive}, for a notification that takes no time and changes nothing that checkers
   * inspect.
   */
  void runNotification(Runnable notification) {
    if (process.isAlive() && !isSuspended()) {
      running = true;
      notification.run();
      running = false;
    } else {
      arrive(notification);
    }
  }

  private void scheduleTurn() {
    if (!turnScheduled && !isSuspended() && !ready.isEmpty()) {
      turnScheduled = true;
      long waitNs = Math.max(0, busyUntilNs - node.scheduler().nowNs());
      var _ = node.scheduler().after(waitNs, where, "turn", this::turn);
    }
  }

  private void turn() {
    turnScheduled = false;
    if (!process.isAlive() || isSuspended()) {
      return;
    }
    Runnable event = ready.remove();
    running = true;
    node.scheduler().spend(NS_PER_US * (1 + durations.nextInt(MAX_EVENT_US)));
    try {
      runEvent(event);
      if (process.isAlive()) {
        afterEach.run();
      }
    } finally {
      busyUntilNs = node.scheduler().nowNs();
      running = false;
    }
    scheduleTurn();
  }

  private void runEvent(Runnable event) {
    node.enter(inEvent);
    try {
      event.run();
      node.leave();
    } catch (RuntimeException e) {
      node.leave();
      node.onEventFailed(this, e);
    }
  }

  /**
   * Reports {@link PortCall#START} and runs an event that the process submitted. A port's internal
   * events bypass this method.
   */
  private void start(Runnable event) {
    node.onPortCall(PortCall.START);
    event.run();
  }

  void freeze() {
    frozen = true;
  }

  void wake() {
    frozen = false;
    scheduleTurn();
  }

  @Override
  public boolean isCurrent() {
    return running;
  }

  // --- timers ---

  @Override
  public Timer schedule(long delayMs, Runnable task) {
    long boundedMs = VirtualTimers.boundedDelayMs(delayMs);
    node.onPortCall(PortCall.TIMER);
    ShardTimer timer = new ShardTimer(() -> start(task));
    timer.event = scheduleEvent(node.clock().trueNs(boundedMs), "timer", timer::run);
    return timer;
  }

  /**
   * A timer that can be canceled until its task starts, even if it became due while the shard was
   * busy.
   */
  private static final class ShardTimer implements Timer {
    private @Nullable Runnable task;
    private Scheduler.@Nullable Event event;

    ShardTimer(Runnable task) {
      this.task = task;
    }

    void run() {
      Runnable due = task;
      task = null;
      if (due != null) {
        due.run();
      }
    }

    @Override
    public void cancel() {
      task = null;
      if (event != null) {
        event.cancel();
      }
    }
  }

  // --- background ---

  @Override
  public <T> void run(String queue, Work<T> work, Reply<T> reply) {
    node.onPortCall(PortCall.BACKGROUND);
    background.run(queue, work, reply);
  }

  @Override
  public Clock clock() {
    return node.clock();
  }

  @Override
  public Timers timers() {
    return this;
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
