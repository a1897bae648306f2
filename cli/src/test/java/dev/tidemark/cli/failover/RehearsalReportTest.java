package dev.tidemark.cli.failover;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class RehearsalReportTest {
  @Test
  void aDuplicateDoesNotHideALossAndTimelinesKeepEarlierRecords() {
    Arrivals acknowledged = new Arrivals();
    acknowledged.add(0, 10);
    acknowledged.add(1, 20);
    acknowledged.add(3, 120);
    Arrivals read = new Arrivals();
    read.add(0, 60);
    read.add(3, 130);
    read.add(3, 140);

    assertThat(RehearsalReport.Result.of("1", 4, acknowledged, read, 50, 150))
        .isEqualTo(
            new RehearsalReport.Result("1", 3, 1, 1, 1, 100, 70, List.of(2, 3), List.of(1, 3)));
  }
}
