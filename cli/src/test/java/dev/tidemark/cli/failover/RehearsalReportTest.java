package dev.tidemark.cli.failover;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Objects;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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

  @ParameterizedTest
  @CsvSource({
    "3400, 0, PASSED,",
    "60400, 0, PASSED, request.timeout.ms",
    "5000, 2, FAILED, retry.backoff.max.ms"
  })
  void theVerdictNamesTheConfigThatMadeClientsPauseLongerThanTheCluster(
      long readerGapMs, int lost, String word, String config) {
    Arrivals acknowledged = new Arrivals();
    acknowledged.add(0, 100);
    acknowledged.add(1, 3_400);
    var result =
        new RehearsalReport.Result("all", 2, 0, lost, 0, 3_300, readerGapMs, List.of(), List.of());

    RehearsalVerdict verdict =
        RehearsalVerdict.of(List.of(result), acknowledged.gapBeforeMs(3_100), new Properties());

    assertThat(verdict.clientConfig()).isEqualTo(config);
    assertThat(verdict.text())
        .startsWith(word)
        .contains("new leader after 3 s", Objects.toString(config, ""));
  }
}
