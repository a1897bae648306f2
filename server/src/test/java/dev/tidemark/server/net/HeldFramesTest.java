package dev.tidemark.server.net;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Timers;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Runs on a clock that advances only between checks. */
class HeldFramesTest {
  private static final int MIB = 1 << 20;

  private final Time time = new Time();
  private final HeldFrames held = new HeldFrames(time, time);
  private final Peer peer = new Peer();
  private boolean waits = true;

  private void runCheck() {
    time.nowMs += HeldFrames.CHECK_INTERVAL_MS;
    Runnable due = time.due;
    time.due = null;
    if (due != null) {
      due.run();
    }
  }

  private void pressure() {
    held.add(peer);
    held.onPressure(() -> waits);
  }

  @Test
  void aStalledFrameClosesItsConnectionAtTheNextCheck() {
    peer.unfinished = MIB;
    pressure();
    assertThat(peer.ended).as("it may have been idle before for its own reasons").isFalse();
    runCheck();
    assertThat(peer.ended).isTrue();
  }

  @Test
  void aLargeFrameMayStartSlowlyButMustBeCompleteInThirtySeconds() {
    peer.unfinished = 95 * MIB;
    pressure();
    for (int i = 0; i < 60; i++) {
      peer.received += MIB / 4;
      runCheck();
    }
    assertThat(peer.ended).isFalse();
    peer.received += MIB;
    runCheck();
    assertThat(peer.ended).isTrue();
  }

  @Test
  void progressEarnsAPauseOfAtMostFiveSeconds() {
    peer.unfinished = 95 * MIB;
    pressure();
    peer.received += 50 * MIB;
    for (int i = 0; i <= 10; i++) {
      runCheck();
    }
    assertThat(peer.ended).isFalse();
    runCheck();
    assertThat(peer.ended).isTrue();
  }

  @Test
  void aLateCheckDoesNotRequireMoreProgress() {
    peer.unfinished = 30 * MIB;
    pressure();
    time.nowMs += 10_000;
    peer.received += MIB / 2;
    runCheck();
    assertThat(peer.ended).isFalse();
  }

  @Test
  void aSmallFrameHasTheMinimumRateToo() {
    peer.unfinished = 20_000;
    pressure();
    peer.received += HeldFrames.MIN_REQUIRED_BYTES_PER_S / 2;
    runCheck();
    assertThat(peer.ended).isFalse();
    peer.received += HeldFrames.MIN_REQUIRED_BYTES_PER_S / 2 - 1;
    runCheck();
    assertThat(peer.ended).isTrue();
  }

  @Test
  void completingAFrameCountsAsProgress() {
    peer.unfinished = MIB;
    pressure();
    peer.done++;
    runCheck();
    assertThat(peer.ended).isFalse();
  }

  @Test
  void queuedFramesMustBeReleasedInTime() {
    peer.waiting = true;
    pressure();
    int looks = HeldFrames.RELEASE_TIMEOUT_MS / HeldFrames.CHECK_INTERVAL_MS;
    for (int i = 1; i < looks; i++) {
      runCheck();
    }
    peer.done++;
    for (int i = 0; i < looks; i++) {
      runCheck();
    }
    assertThat(peer.ended).as("one was done with").isFalse();
    runCheck();
    assertThat(peer.ended).isTrue();
  }

  @Test
  void noDeadlineAppliesWithoutMemoryPressure() {
    peer.unfinished = MIB;
    pressure();
    waits = false;
    runCheck();
    assertThat(time.due).as("no more looks").isNull();
    waits = true;
    held.onPressure(() -> waits);
    assertThat(peer.ended).as("another time of waiting begins with a first look").isFalse();
    runCheck();
    assertThat(peer.ended).isTrue();
  }

  @Test
  void aPeerThatHoldsNoFrameIsUntracked() {
    pressure();
    assertThat(peer.isHolder).isFalse();
    peer.unfinished = MIB;
    runCheck();
    runCheck();
    assertThat(peer.ended).as("it is no longer checked").isFalse();
  }

  private static final class Time implements Clock, Timers {
    private long nowMs = 1000;
    private @Nullable Runnable due;

    @Override
    public long wallMs() {
      return nowMs;
    }

    @Override
    public long monotonicNs() {
      return nowMs * 1_000_000;
    }

    @Override
    public Timer schedule(long delayMs, Runnable task) {
      due = task;
      return () -> due = null;
    }
  }

  private static final class Peer implements HeldFrames.Holder {
    private int unfinished;
    private boolean waiting;
    private long received;
    private long done;
    private boolean isHolder = true;
    private boolean ended;

    @Override
    public boolean holdsFrames() {
      return waiting || unfinished > 0;
    }

    @Override
    public boolean isReceivingFrame() {
      return unfinished > 0;
    }

    @Override
    public int unfinishedFrameBytes() {
      return unfinished;
    }

    @Override
    public long receivedBytes() {
      return received;
    }

    @Override
    public long releasedFrames() {
      return done;
    }

    @Override
    public void onUntracked() {
      isHolder = false;
    }

    @Override
    public void closeForHoldingMemory() {
      ended = true;
    }
  }
}
