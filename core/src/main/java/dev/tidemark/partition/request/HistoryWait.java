package dev.tidemark.partition.request;

import dev.tidemark.env.Timers;
import dev.tidemark.tier.HistoryException;
import org.jspecify.annotations.Nullable;

/**
 * Repeats a lookup that needs the bucket until it has a result. A waiting request blocks its
 * connection, so the lookup fails soon. Its downloads go on, and the client's retry finds them.
 */
final class HistoryWait {
  static final long TIMEOUT_MS = 5_000;

  interface Lookup {
    /** Calls {@link HistoryWait#complete}, now or later, unless it throws. */
    void run(HistoryWait wait) throws HistoryException;
  }

  private final Timers timers;
  private final long timeoutMs;
  private final Lookup lookup;
  private final Runnable onUnavailable;
  private Timers.@Nullable Timer timeout;
  private Runnable cancelStep = () -> {};
  private boolean isDone;

  private HistoryWait(Timers timers, long timeoutMs, Lookup lookup, Runnable onUnavailable) {
    this.timers = timers;
    this.timeoutMs = timeoutMs;
    this.lookup = lookup;
    this.onUnavailable = onUnavailable;
  }

  static void start(Timers timers, long timeoutMs, Lookup lookup, Runnable onUnavailable) {
    new HistoryWait(timers, timeoutMs, lookup, onUnavailable).attempt();
  }

  private void attempt() {
    try {
      lookup.run(this);
    } catch (HistoryException e) {
      if (e.isPending() && timeoutMs > 0) {
        await(e.whenWorthRetrying(this::attempt));
      } else {
        giveUp();
      }
    }
  }

  /** The lookup goes on in the background, until {@code cancel} runs. */
  void await(Runnable cancel) {
    cancelStep = cancel;
    if (timeout == null && !isDone) {
      timeout = timers.schedule(timeoutMs, this::giveUp);
    }
  }

  void giveUp() {
    cancelStep.run();
    complete(onUnavailable);
  }

  /** Runs {@code respond}, unless the request has its response already. */
  void complete(Runnable respond) {
    if (!isDone) {
      isDone = true;
      if (timeout != null) {
        timeout.cancel();
      }
      respond.run();
    }
  }
}
