package dev.tidemark.logdir;

import dev.tidemark.env.Background.Work;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.log.FlushTask;
import dev.tidemark.log.SharedSync;
import dev.tidemark.shard.Failures;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Lets the flushes of one shard and log directory {@linkplain SharedSync share their syncs}. Each
 * stays a task of the background queue and completes in its turn, but the one that runs also syncs
 * for those behind it. Owned by the shard.
 */
final class FlushQueue {
  /** The background queue. */
  interface Port {
    <T> void submit(Work<T> work, Reply<T> reply);
  }

  private record Held(FlushTask task, Runnable submission, Reply<?> reply) {}

  /** How long the flushes of rolled logs wait while further logs roll. */
  private static final long MAX_HOLD_MS = 100;

  private final Shard shard;
  private final Directory logDir;
  private final Port port;

  /**
   * The flushes of the current event, or of a run of rolls. The first would otherwise sync alone.
   */
  private List<Held> held = new ArrayList<>();

  private boolean isReleaseQueued;
  private Timers.@Nullable Timer holdTimer;
  private int rolls;

  /** The submitted flushes that have not started. Guarded by itself. */
  private final Set<FlushTask> queued = new LinkedHashSet<>();

  /** How many flushes run before the next attempt to share. Used by the background queue. */
  private int untilAttempt;

  /** From this length of the queue on, the next attempt is due at once. Used likewise. */
  private int attemptAtLength = Integer.MAX_VALUE;

  FlushQueue(Shard shard, Directory logDir, Port port) {
    this.shard = shard;
    this.logDir = logDir;
    this.port = port;
  }

  boolean isHolding() {
    return !held.isEmpty();
  }

  <T> void run(Work<T> work, Reply<T> reply) {
    if (!(work instanceof FlushTask task)) {
      submitHeld();
      port.submit(work, reply);
      return;
    }
    releaseSoon();
    Work<T> sharing =
        () -> {
          share(task);
          return work.run();
        };
    held.add(new Held(task, () -> port.submit(sharing, dequeuing(task, reply)), reply));
  }

  /**
   * Counts a task that may be a roll. A request rolls its partitions one after the other, so the
   * task counts until the events that its reply has queued have run.
   */
  <T> void runRoll(Work<T> work, Reply<T> reply, Port segments) {
    segments.submit(
        work,
        reply.via(callback -> {
          try {
            callback.run();
          } finally {
            Failures.runOrUndo(() -> shard.execute(this::onRolled), () -> rolls--);
          }
        }));
    rolls++;
  }

  private void onRolled() {
    if (--rolls == 0) {
      submitHeld();
    }
  }

  private void releaseSoon() {
    if (!isReleaseQueued) {
      shard.execute(this::release);
      isReleaseQueued = true;
    }
  }

  private void release() {
    isReleaseQueued = false;
    if (rolls == 0 || held.isEmpty() || !held.stream().allMatch(one -> one.task().followsRoll())) {
      submitHeld();
    } else if (holdTimer == null) {
      Failures.runOrUndo(
          () -> holdTimer = shard.timers().schedule(MAX_HOLD_MS, this::submitHeld),
          this::submitHeld);
    }
  }

  /** A task that fails before it starts must not be synced later, when its log may be reopened. */
  private <T> Reply<T> dequeuing(FlushTask task, Reply<T> reply) {
    return reply.via(callback -> {
      dequeue(task);
      callback.run();
    });
  }

  private void dequeue(FlushTask task) {
    synchronized (queued) {
      queued.remove(task);
    }
  }

  private void submitHeld() {
    if (holdTimer != null) {
      holdTimer.cancel();
      holdTimer = null;
    }
    List<Held> flushes = held;
    held = new ArrayList<>();
    synchronized (queued) {
      flushes.forEach(flush -> queued.add(flush.task()));
    }
    Failures.notifyEach(flushes, this::submit);
  }

  /** A flush that cannot be submitted fails its log, which is then reopened. */
  private void submit(Held flush) {
    boolean _ =
        Failures.contain(
            flush.submission(),
            bug -> {
              dequeue(flush.task());
              flush.reply().fail(bug);
            });
  }

  /** Runs in the background queue, before the task. */
  private void share(FlushTask task) {
    List<FlushTask> waiting;
    synchronized (queued) {
      waiting =
          untilAttempt > 0 && queued.size() < attemptAtLength ? List.of() : List.copyOf(queued);
      queued.remove(task);
    }
    if (waiting.isEmpty()) {
      untilAttempt = Math.max(0, untilAttempt - 1);
    } else if (SharedSync.tryRun(logDir, waiting)) {
      untilAttempt = waiting.size() - 1;
      attemptAtLength = Integer.MAX_VALUE;
    } else {
      untilAttempt = waiting.size() / 2; // an attempt for each would take quadratic time
      attemptAtLength = waiting.size() + waiting.size() / 2 + 1;
    }
  }
}
