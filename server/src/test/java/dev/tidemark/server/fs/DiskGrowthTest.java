package dev.tidemark.server.fs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.monitor.DiskTrend;
import org.junit.jupiter.api.Test;

class DiskGrowthTest {
  @Test
  void theRateCoversAMinuteAndTheGrowthAQuarterOfAnHour() {
    DiskGrowth growth = new DiskGrowth("/data");
    long freeBytes = 1_000_000;
    for (long second = 0; second <= 3_600; second++) {
      freeBytes -= second > 3_540 ? 100 : 1;
      growth.record(second * 1_000, freeBytes);
    }

    assertThat(growth.trend()).isEqualTo(new DiskTrend("/data", 100, 840 + 6_000));
  }
}
