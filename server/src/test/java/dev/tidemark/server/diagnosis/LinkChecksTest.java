package dev.tidemark.server.diagnosis;

import static dev.tidemark.server.survey.MirrorReports.LINK;
import static dev.tidemark.server.survey.MirrorReports.copying;
import static dev.tidemark.server.survey.MirrorReports.failing;
import static dev.tidemark.server.survey.MirrorReports.leader;
import static dev.tidemark.server.survey.MirrorReports.snapshot;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.link.MirrorProblem;
import dev.tidemark.link.MirrorStatus;
import dev.tidemark.link.SyncStatus;
import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.server.contract.Finding;
import dev.tidemark.server.contract.Finding.Severity;
import dev.tidemark.server.survey.BrokerReport;
import dev.tidemark.server.survey.Survey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.common.Node;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LinkChecksTest {
  private static List<Observation> check(
      ReplicationSnapshot snapshot, Map<String, String> configs) {
    Node broker = new Node(1, "", 0);
    Survey survey =
        new Survey(
            true,
            List.of(broker),
            Map.of(),
            Map.of("orders", configs),
            Map.of(1, new BrokerReport(broker, Map.of(), List.of(), snapshot)),
            Map.of(),
            null,
            false);
    List<Observation> found = new ArrayList<>();
    LinkChecks.run(survey, found);
    return found;
  }

  private static String verdict(MirrorStatus mirror, Map<String, String> configs) {
    return check(snapshot(List.of(), leader("orders", 0, mirror)), configs).stream()
        .map(one -> one.finding().severity() + " " + one.finding().check())
        .collect(Collectors.joining(", "));
  }

  @ParameterizedTest
  @CsvSource({
    "DIVERGED,               0, CRITICAL link-stopped",
    "SOURCE_GONE,            0, CRITICAL link-stopped",
    "UNAUTHORIZED,           0, CRITICAL link-stopped",
    "WRONG_SOURCE,           0, CRITICAL link-stopped",
    "UNCONFIGURED,           0, CRITICAL link-file-missing",
    "UNREACHABLE,        29999, ''",
    "UNREACHABLE,        30000, CRITICAL link-stopped",
    "UNREACHABLE,           -1, CRITICAL link-stopped",
    "SOURCE_UNAVAILABLE, 29999, ''",
    "SOURCE_UNAVAILABLE, 30000, CRITICAL link-stopped"
  })
  void aProblemIsCriticalUnlessAnElectionAtTheSourceExplainsIt(
      MirrorProblem.Kind kind, long lagMs, String expected) {
    assertThat(verdict(failing(kind, 9, lagMs), Map.of())).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "delete,              -1, ''",
    "compact,          29999, ''",
    "delete,           30000, WARNING link-lag",
    "delete,           50000, WARNING link-lag",
    "compact,          49999, WARNING link-lag",
    "compact,          50000, CRITICAL link-lag",
    "'compact,delete', 50000, CRITICAL link-lag"
  })
  void lagTurnsCriticalAtHalfTheTimeForWhichTombstonesAreKept(
      String policy, long lagMs, String expected) {
    var configs = Map.of("cleanup.policy", policy, "delete.retention.ms", "100000");

    assertThat(verdict(copying(9, lagMs), configs)).isEqualTo(expected);
  }

  @Test
  void aMirrorThatHasNeverCaughtUpIsLagging() {
    var paused = new MirrorStatus(LINK, null, 9, -1, MirrorStatus.LAGGING_MS);

    assertThat(verdict(paused, Map.of())).isEqualTo("WARNING link-lag");
  }

  @Test
  void stoppedMirrorsAreOneCauseThatOnlyAReaderOfTheTopicSeesInFull() {
    MirrorStatus gone = failing(MirrorProblem.Kind.SOURCE_GONE, 9, 0);

    List<Observation> found =
        check(snapshot(List.of(), leader("orders", 0, gone), leader("users", 0, gone)), Map.of());

    assertThat(CauseGroup.of(found)).hasSize(1);
    assertThat(found.get(0).finding())
        .isEqualTo(
            new Finding(
                Severity.CRITICAL,
                "link-stopped",
                "orders-0",
                "Broker 1 copies nothing from the source of east (source-gone).",
                "The cause.",
                "tidemark link describe east"));
    assertThat(found.get(0).seenWith(restriction -> false).finding().toString())
        .doesNotContain("orders", "The cause.");
  }

  @Test
  void aSyncProblemIsReportedWithoutTheNamesInIt() {
    var failing = new SyncStatus(LINK, List.of("salaries is not mirrored."), -1);
    var healthy = new SyncStatus("west", List.of(), 0);

    List<Observation> found = check(snapshot(List.of(failing, healthy)), Map.of());

    assertThat(found).hasSize(1);
    assertThat(found.get(0).finding().toString())
        .contains("link-sync", "link east")
        .doesNotContain("salaries");
  }
}
