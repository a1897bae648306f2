package dev.tidemark.cli.move;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TimeLeftTest {
  @Test
  void theEstimateFollowsTheRecentRateAndAStallIsNamed() {
    TimeLeft left = new TimeLeft();
    assertThat(left.update(0, 3, 9_000_000_000L)).isEqualTo("3 partitions and 9 GB left");
    assertThat(left.update(60_000, 1, 6_000_000_000L))
        .isEqualTo("1 partition and 6 GB left, about 2 min at 50 MB/s");
    assertThat(left.update(120_000, 1, 6_000_000_000L)).contains("no progress");
    assertThat(left.update(180_000, 1, 7_000_000_000L)).contains("raise --throttle");
  }

  @Test
  void theFirstTinyReplicasGiveNoEstimate() {
    TimeLeft left = new TimeLeft();
    assertThat(left.update(0, 59, 1_300_000_000)).endsWith("left");
    assertThat(left.update(2_000, 9, 1_299_980_000)).endsWith("left");
  }
}
