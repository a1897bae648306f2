package dev.tidemark.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class IdleRatioTest {
  private static final long SECOND = 1_000_000_000;

  @Test
  void itForgetsOldWorkButNeverMeasuresOnlyAMoment() {
    IdleRatio idle = new IdleRatio(0);
    assertThat(idle.measure(20 * SECOND, 15 * SECOND)).isEqualTo(0.25);
    assertThat(idle.measure(39 * SECOND, 15 * SECOND)).isEqualTo(1);
    assertThat(idle.measure(40 * SECOND, 16 * SECOND)).isEqualTo(0.95);
  }
}
