package dev.tidemark.logdir;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Timers;

/** Detects a hung task in a sequential background queue. The kernel may wait for a disk forever without returning an error. Owned by one shard; holds one timer while tasks are pending. */
final class IoWatchdog {
  private final Clock clock;
  private final Timers timers;
  private final long limitMs;
  private final Runnable onHang;
  private int underWay;
  private long sinceMs; // the running task's start, which is its predecessor's end
  private boolean looking;
  private boolean told; // for the running task

  /** A stalled shard receives completions late, so a hang is confirmed by a second check after this delay. */
  private static final long SECOND_LOOK_MS = 1_000;

  /** {@code onHang} is called once for each task that takes longer than {@code limitMs}. */
  IoWatchdog(Clock clock, Timers timers, long limitMs, Runnable onHang) {
    this.clock = clock;
    this.timers = timers;
    this.limitMs = limitMs;
    this.onHang = onHang;
  }

  void begun() {
    if (underWay++ == 0) {
      sinceMs = clock.monotonicMs();
    }
    lookLater();
  }

  /** The oldest task has succeeded or failed. */
  void ended() {
    underWay--;
    told = false;
    sinceMs = clock.monotonicMs();
    lookLater();
  }

  private void lookLater() {
    if (!looking && !told && underWay > 0) {
      looking = true;
      timers.schedule(limitMs - takenMs(), this::look);
    }
  }

  private long takenMs() {
    return Math.min(limitMs, clock.monotonicMs() - sinceMs);
  }

  private void look() {
    if (takenMs() >= limitMs && underWay > 0) {
      long seenMs = sinceMs;
      timers.schedule(SECOND_LOOK_MS, () -> lookAgain(seenMs));
      return;
    }
    looking = false;
    lookLater();
  }

  private void lookAgain(long seenMs) {
    looking = false;
    if (underWay > 0 && sinceMs == seenMs) {
      told = true;
      onHang.run();
    } else {
      lookLater();
    }
  }
}
