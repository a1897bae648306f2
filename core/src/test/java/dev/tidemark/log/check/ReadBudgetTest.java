package dev.tidemark.log.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.virtual.VirtualClock;
import org.junit.jupiter.api.Test;

class ReadBudgetTest {
  @Test
  void readersShareOneRateAndIdleTimeIsNotSaved() {
    VirtualClock clock = new VirtualClock(0);
    ReadBudget reads = new ReadBudget(clock, 2_000, 2);

    assertThat(reads.chargeMs(1_000)).isEqualTo(1_000);
    assertThat(reads.chargeMs(500)).isEqualTo(1_500);
    clock.advanceMs(60_000);
    assertThat(reads.chargeMs(500)).isEqualTo(500);
  }
}
