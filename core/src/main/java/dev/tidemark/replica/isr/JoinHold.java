package dev.tidemark.replica.isr;

import dev.tidemark.env.Timers;
import org.jspecify.annotations.Nullable;

/**
 * Makes the high watermark wait for the next Fetch of a follower that is about to join the ISR.
 * Under steady writes, a follower that is slower than the others would otherwise never reach it.
 *
 * <p>A hold starts when the follower gets all that the leader had a moment ago, and lasts twice as
 * long as that has taken the last two times. So one late Fetch after an absence, or a follower that
 * then falls silent or behind, delays commits by at most {@link #MIN_MS}. A link that is slow for a
 * while delays them by at most {@link #MAX_MS}. A follower that stays slower than that could never
 * join, so that limit ends once it has kept pace for {@link #PATIENCE_MS}.
 */
public final class JoinHold {
  public static final long MIN_MS = 100;
  private static final long MAX_MS = 500;
  private static final long PATIENCE_MS = 30_000;

  private long keepsPaceSinceMs;
  private long caughtUpMs = Long.MIN_VALUE;
  private long lastLagMs;
  private Timers.@Nullable Timer timer;

  boolean isActive() {
    return timer != null;
  }

  /** Starts the hold again if the follower has caught up since the last call. */
  void renew(long lastCaughtUpMs, long nowMs, Timers timers, Runnable onEnded) {
    if (lastCaughtUpMs <= caughtUpMs) {
      return;
    }
    long lagMs = nowMs - lastCaughtUpMs;
    long holdMs = Math.max(MIN_MS, 2 * Math.min(lagMs, lastLagMs));
    if (caughtUpMs < nowMs - PATIENCE_MS) {
      keepsPaceSinceMs = nowMs;
    }
    caughtUpMs = lastCaughtUpMs;
    lastLagMs = lagMs;
    if (nowMs - keepsPaceSinceMs < PATIENCE_MS) {
      if (lagMs > MAX_MS) {
        return; // with overlapping fetches, short holds would follow each other without a gap
      }
      holdMs = Math.min(holdMs, MAX_MS);
    }
    cancel();
    timer =
        timers.schedule(
            holdMs,
            () -> {
              timer = null;
              onEnded.run();
            });
  }

  void cancel() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }
}
