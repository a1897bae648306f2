package dev.tidemark.freshness;

import dev.tidemark.env.Timers;
import dev.tidemark.shard.Failures;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Repeats a read's attempt until it completes. A new high watermark or read point triggers an
 * attempt immediately. A backoff timer covers the rare events: a new role, a renewed lease or a
 * failed request for a read point.
 */
public final class ReadWait {
  private static final long MIN_BACKOFF_MS = 5;
  private static final long MAX_BACKOFF_MS = 100;

  /** One try to complete a read. */
  @FunctionalInterface
  public interface Attempt {
    /** Returns true if the read is complete, which it must be once the wait has timed out. */
    boolean tryComplete(ReadWait wait);
  }

  private final ReadGates gates;
  private final Attempt attempt;
  private final Consumer<RuntimeException> onFailure;
  private final Moment arrival;
  private final Set<ReadGate> watched = new LinkedHashSet<>();
  private final long timeoutMs;
  private Timers.@Nullable Timer timer;
  private long waitedMs;
  private boolean waking;
  private boolean done;

  ReadWait(ReadGates gates, long timeoutMs, Attempt attempt, Consumer<RuntimeException> onFailure) {
    this.gates = gates;
    this.timeoutMs = timeoutMs;
    this.attempt = attempt;
    this.onFailure = onFailure;
    this.arrival = gates.now();
  }

  public Moment arrival() {
    return arrival;
  }

  public boolean isTimedOut() {
    return waitedMs >= timeoutMs;
  }

  public boolean hasWaited(long durationMs) {
    return waitedMs >= durationMs;
  }

  /** Whether a follower should now send the read to the leader. */
  public boolean isRedirectDue() {
    return isTimedOut() || waitedMs >= gates.config().followerWaitMs();
  }

  /** Tries again whenever the gate's replica advances. */
  public void watch(ReadGate gate) {
    if (watched.add(gate)) {
      gate.watch(this);
    }
  }

  /** Makes no further attempt. */
  public void cancel() {
    done = true;
    watched.forEach(gate -> gate.unwatch(this));
    if (timer != null) {
      timer.cancel();
    }
  }

  void poll() {
    run();
    if (done) {
      return;
    }
    long untilMs =
        isRedirectDue() ? timeoutMs : Math.min(timeoutMs, gates.config().followerWaitMs());
    long delayMs =
        Math.min(untilMs - waitedMs, Math.min(MAX_BACKOFF_MS, MIN_BACKOFF_MS + waitedMs));
    Failures.contain(
        () -> timer = gates.shard.timers().schedule(delayMs, () -> onBackoffEnded(delayMs)),
        this::fail);
  }

  private void onBackoffEnded(long delayMs) {
    waitedMs += delayMs;
    poll();
  }

  /** Runs the attempt in a later event, so that it does not re-enter the replica. */
  public void wake() {
    if (!waking) {
      gates.shard.execute(() -> {
        waking = false;
        run();
      });
      waking = true;
    }
  }

  private void run() {
    Failures.contain(
        () -> {
          if (!done && attempt.tryComplete(this)) {
            cancel();
          }
        },
        this::fail);
  }

  private void fail(RuntimeException cause) {
    cancel();
    onFailure.accept(cause);
  }
}
