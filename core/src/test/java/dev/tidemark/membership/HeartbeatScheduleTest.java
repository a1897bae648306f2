package dev.tidemark.membership;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.config.LifecycleConfig;
import org.junit.jupiter.api.Test;

class HeartbeatScheduleTest {
  private static final int INTERVAL_MS = 2_000;

  private final HeartbeatSchedule rhythm =
      new HeartbeatSchedule(
          new LifecycleConfig("cluster", 9_000, INTERVAL_MS, 60_000, "PLAINTEXT", false));

  @Test
  void aBrokerPostponesItsHeartbeatToAlignWithOthers() {
    rhythm.onSent(0);
    rhythm.setDue(INTERVAL_MS);
    assertThat(rhythm.alignedDueMs(500)).isEqualTo(500 + INTERVAL_MS);
    assertThat(rhythm.shouldPostpone(500)).isTrue();
  }

  @Test
  void aBrokerThatWasPausedBeyondItsLongestWaitSendsAtOnce() {
    rhythm.onSent(0);
    rhythm.setDue(INTERVAL_MS);
    long thawedMs = 5 * INTERVAL_MS;
    assertThat(rhythm.alignedDueMs(thawedMs)).isEqualTo(thawedMs);
  }

  @Test
  void aBrokerDoesNotWaitForOthersThatAreFarBehindIt() {
    rhythm.onSent(0);
    rhythm.setDue(INTERVAL_MS);
    assertThat(rhythm.shouldPostpone(INTERVAL_MS - 100)).isFalse();
  }
}
