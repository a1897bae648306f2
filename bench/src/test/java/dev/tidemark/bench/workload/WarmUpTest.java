package dev.tidemark.bench.workload;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class WarmUpTest {
  @Test
  void aRateIsSteadyOnceTwoRoundsGainLittleAndTheCompilersAreQuiet() {
    assertThat(WarmUp.isSteady(List.of(50.0, 100.0, 104.0, 90.0), 0.04)).isTrue();
    assertThat(WarmUp.isSteady(List.of(50.0, 100.0, 104.0, 90.0), 0.2)).isFalse();
    assertThat(WarmUp.isSteady(List.of(50.0, 100.0, 110.0, 90.0), 0)).isFalse();
    assertThat(WarmUp.isSteady(List.of(100.0, 100.0), 0)).isFalse();
  }
}
