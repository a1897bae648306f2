package dev.tidemark.logdir;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualTimers;
import org.junit.jupiter.api.Test;

class IoWatchdogTest {
  private static final long LIMIT_MS = 1_000;
  private static final long RECHECK_MS = 1_000;

  private final VirtualClock clock = new VirtualClock(1_000_000);
  private final VirtualTimers timers = new VirtualTimers(clock);
  private int hangs;
  private final IoWatchdog watch = new IoWatchdog(clock, timers, LIMIT_MS, () -> hangs++);

  private void queueTask() {
    watch.beforeQueueing();
    watch.onQueued();
  }

  @Test
  void aHangingTaskIsReportedOnce() {
    queueTask();
    timers.advanceMs(LIMIT_MS + RECHECK_MS - 1);
    assertThat(hangs).isZero();
    timers.advanceMs(1);
    assertThat(hangs).isEqualTo(1);
    queueTask();
    timers.advanceMs(10 * LIMIT_MS);
    assertThat(hangs).isEqualTo(1);
  }

  @Test
  void manyTasksThatTakeLongInTotalAreNotAHang() {
    queueTask();
    for (int i = 0; i < 100; i++) {
      queueTask();
      timers.advanceMs(LIMIT_MS / 2);
      watch.onCompleted();
    }
    assertThat(hangs).isZero();
  }

  @Test
  void aPausedShardProcessesCompletionsBeforeItReportsAHang() {
    queueTask();
    clock.advanceMs(10 * LIMIT_MS);
    timers.advanceMs(0);
    watch.onCompleted(); // an event that waited behind the timer
    timers.advanceMs(10 * LIMIT_MS);
    assertThat(hangs).isZero();
  }

  @Test
  void aDirectoryThatRecoveredFromAHangIsWatchedAgain() {
    queueTask();
    timers.advanceMs(LIMIT_MS + RECHECK_MS);
    watch.onCompleted();
    queueTask();
    timers.advanceMs(LIMIT_MS + RECHECK_MS);
    assertThat(hangs).isEqualTo(2);
  }

  @Test
  void withoutWorkThereIsNoTimer() {
    queueTask();
    watch.onCompleted();
    timers.advanceMs(2 * LIMIT_MS);
    assertThat(timers.size()).isZero();
  }
}
