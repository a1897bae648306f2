package dev.tidemark.bench.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.w3c.dom.Element;

class ReportTest {
  private static Report report(String jdk, Result... results) {
    Map<String, String> sides = new LinkedHashMap<>();
    sides.put("Tidemark", "0.2.0");
    sides.put("Kafka", "4.4.0");
    return new Report("2 cores", jdk, sides, List.of("a run"), List.of(results));
  }

  private static Result result(String workload, String side, Double... values) {
    return new Result(workload, "How.", side, Map.of("Rate", List.of(values)), List.of(), null, 1);
  }

  @Test
  void statisticsUseTheNearestRankAndThreeDigits() {
    Samples thousand = new Samples(IntStream.rangeClosed(1, 1000).asDoubleStream().toArray());
    assertThat(thousand.percentile(99)).isEqualTo(990);
    assertThat(thousand.percentile(99.9)).isEqualTo(999);
    assertThat(thousand.median()).isEqualTo(500.5);
    assertThat(new Samples(340_184, 0.012345, 5.161)).hasToString("5.16 (0.0123 to 340,000)");
    assertThat(new Samples(0)).hasToString("0");
  }

  @Test
  void aRowPoolsThePairsAndKeepsItsColumnsWhicheverSideRanFirst() {
    Report report =
        report(
            "25",
            result("writes", "Kafka", 10.0),
            result("writes", "Tidemark", 20.0, 30.0),
            result("writes", "Tidemark", 70.0));
    assertThat(report.markdown())
        .endsWith(
            """
            ## writes

            How.

            | Measurement | Tidemark | Kafka | Ratio |
            |---|--:|--:|--:|
            | Rate | 30 (20 to 70) | 10 | 3 |
            """);
  }

  private static Result rates(String side, double synced, double unsynced) {
    var figures =
        Map.of(
            Rows.rate(Rows.topic(100, true)), List.of(synced),
            Rows.rate(Rows.topic(100, false)), List.of(unsynced));
    return new Result("synced", "How.", side, figures, List.of(), null, 1);
  }

  @Test
  void theSummaryHasTheRatiosOfWhatWasMeasured() {
    assertThat(report("25", rates("Tidemark", 800, 1000), rates("Kafka", 0, 200)).markdown())
        .contains(
            """
            |---|--:|
            | Synced against unsynced rate, 100 partitions | 0.8 x |
            | Synced rate against synced Kafka, 100 partitions | the divisor is 0 |
            | Synced rate against unsynced Kafka, 100 partitions | 4 x |

            """);
    assertThat(report("25", result("writes", "Tidemark", 1.0)).markdown())
        .doesNotContain("Summary");
  }

  @Test
  void thePlotHasAProportionalBarForEachRate(@TempDir Path directory) throws Exception {
    Path file = directory.resolve("rates.svg");
    SyncedPlot.save(report("25", rates("Kafka", 0, 100), rates("Tidemark", 500, 1000)), file);

    var bars =
        DocumentBuilderFactory.newInstance()
            .newDocumentBuilder()
            .parse(file.toFile())
            .getElementsByTagName("rect");
    assertThat(IntStream.range(0, bars.getLength()).mapToObj(i -> (Element) bars.item(i)))
        .map(bar -> bar.getAttribute("width"))
        .containsExactly("205", "410", "0", "41");
    assertThatThrownBy(() -> SyncedPlot.save(report("25"), file)).hasMessageContaining("no rates");
  }

  @Test
  void failuresAndNotesAreShown() {
    Result failed = new Result("writes", "How.", "Kafka", Map.of(), List.of("Cold."), "Died.", 1);
    assertThat(report("25", result("writes", "Tidemark", 1.0), failed).markdown())
        .contains("| Rate | 1 | failed |  |", "- Kafka: Cold.", "- Kafka **failed**: Died.");
  }

  @Test
  void aLaterRunReplacesOnlyItsOwnWorkloadsAndNeedsTheSameSetup(@TempDir Path directory)
      throws IOException {
    Path file = directory.resolve("run.json");
    Result kept = result("reads", "Tidemark", 2.0);
    Report saved = report("25", result("writes", "Tidemark", 1.0), kept);
    saved.save(file);

    assertThat(directory.resolve("run.md")).hasContent(saved.markdown());
    assertThat(report("25").continuing(Report.read(file), List.of("writes")).results())
        .containsExactly(kept);
    assertThatThrownBy(() -> report("17").continuing(saved, List.of()))
        .hasMessageContaining("another machine, JDK or product");
  }
}
