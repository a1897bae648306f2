package dev.tidemark.repair.compare;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.repair.compare.ScanWarmUp.Permit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ScanWarmUpTest {
  private final ScanWarmUp warmUp = new ScanWarmUp();

  @ParameterizedTest
  @ValueSource(longs = {1, 30, 300, Long.MAX_VALUE})
  void manyScansShareOnePaceAndWaitAtMostTwoSeconds(long offsets) {
    long earlyBatches = 0;
    for (int scan = 0; scan < 100_000; scan++) {
      Permit permit = warmUp.admit(offsets, 0);
      assertThat(permit.delayMs()).isBetween(0L, 2_000L);
      earlyBatches += permit.delayMs() < 500 ? Math.min(offsets, permit.maxBatches()) : 0;
    }

    assertThat(earlyBatches).isBetween(7_500L, 8_500L);
    assertThat(warmUp.admit(offsets, 2_000)).isEqualTo(Permit.UNLIMITED);
  }

  @Test
  void aSlowDiskIsNotDelayedFurther() {
    for (long nowMs = -5_000; nowMs < 5_000; nowMs += 10) {
      assertThat(warmUp.admit(1_000_000, nowMs).delayMs()).isZero();
    }
  }
}
