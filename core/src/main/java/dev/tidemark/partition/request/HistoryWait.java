package dev.tidemark.partition.request;

import dev.tidemark.env.Timers;
import dev.tidemark.partition.Partitions;
import dev.tidemark.tier.HistoryException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Repeats a lookup that needs the bucket until it has a result. A waiting request blocks its
 * connection, so the lookup fails soon if the store is silent. Its downloads go on, and the
 * client's retry finds them.
 */
final class HistoryWait<T> {
  /** Below the 30 s after which clients give up a request. */
  static final long MAX_WAIT_MS = 25_000;

  private static final long MAX_SILENCE_MS = 5_000;

  interface Lookup<T> {
    T run() throws HistoryException;
  }

  private final Timers timers;
  private final Partitions partitions;
  private final Lookup<T> lookup;
  private final Consumer<T> done;
  private final Runnable onUnavailable;
  private long leftMs;
  private Timers.@Nullable Timer timeout;
  private Runnable cancelWait = () -> {};

  HistoryWait(
      Timers timers,
      Partitions partitions,
      Lookup<T> lookup,
      Consumer<T> done,
      Runnable onUnavailable) {
    this.timers = timers;
    this.partitions = partitions;
    this.lookup = lookup;
    this.done = done;
    this.onUnavailable = onUnavailable;
  }

  /** Runs one of the two callbacks, perhaps at once. */
  void start(long maxWaitMs) {
    leftMs = maxWaitMs;
    attempt();
  }

  private void attempt() {
    T result;
    try {
      result = lookup.run();
    } catch (HistoryException e) {
      if (!e.isPending() || (timeout == null && leftMs == 0)) {
        finish(onUnavailable);
        return;
      }
      cancelWait = e.whenWorthRetrying(this::attempt);
      if (timeout == null) {
        waitMore();
      }
      return;
    }
    finish(() -> done.accept(result));
  }

  private void waitMore() {
    long delayMs = Math.min(leftMs, MAX_SILENCE_MS);
    leftMs -= delayMs;
    timeout = timers.schedule(delayMs, this::onTimeout);
  }

  /** A request for many partitions takes long even with a healthy store. */
  private void onTimeout() {
    if (leftMs > 0 && partitions.tiers().bucket().hasLookedUpWithin(MAX_SILENCE_MS)) {
      waitMore();
    } else {
      finish(onUnavailable);
    }
  }

  private void finish(Runnable respond) {
    cancelWait.run();
    if (timeout != null) {
      timeout.cancel();
    }
    respond.run();
  }
}
