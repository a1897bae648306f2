package dev.tidemark.broker.control;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HeartbeatRhythmTest {
  private static final int INTERVAL_MS = 2_000;

  private final HeartbeatRhythm rhythm =
      new HeartbeatRhythm(new LifeSettings("cluster", 9_000, INTERVAL_MS, 60_000, "PLAINTEXT"));

  @Test
  void aBrokerWaitsForOthersThatWereAnsweredNow() {
    rhythm.onSent(0);
    rhythm.rest(INTERVAL_MS);
    assertThat(rhythm.joinMs(500)).isEqualTo(500 + INTERVAL_MS);
    assertThat(rhythm.isPostponed(500)).isTrue();
  }

  @Test
  void whoHasStoodStillForLongerThanItMayWaitSendsNow() {
    rhythm.onSent(0);
    rhythm.rest(INTERVAL_MS);
    long thawedMs = 5 * INTERVAL_MS;
    assertThat(rhythm.joinMs(thawedMs)).isEqualTo(thawedMs);
  }
}
