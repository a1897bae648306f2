package dev.tidemark.process;

import com.fasterxml.jackson.databind.JsonNode;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.Http;
import dev.tidemark.testing.Needed;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** {@code doctor}, the dashboard and the alerts name the same cause first. */
@Tag("slow")
@Tag("console")
class DiagnosisIT {
  private static FailingCluster cluster;
  private static Prometheus prometheus;

  @BeforeAll
  static void start() throws Exception {
    Needed.program("prometheus");
    Browser.require();
    cluster = FailingCluster.start();
    cluster.nodes().awaitBrokers();
    prometheus = new Prometheus(List.of(cluster.httpAddress()));
    Browser.run("failure.cjs", cluster.dashboard());
  }

  @AfterAll
  static void stop() throws IOException {
    if (prometheus != null) {
      prometheus.close();
    }
    if (cluster != null) {
      cluster.close();
    }
  }

  @ParameterizedTest
  @EnumSource
  @SuppressWarnings("try") // the resource only repairs
  void theRealProblemComesFirstEverywhere(Failure failure) throws Exception {
    try (AutoCloseable repair = failure.inject(cluster)) {
      awaitFirstLine(failure, () -> cluster.command("doctor").out());
      awaitFirstLine(failure, DiagnosisIT::firstOnDashboard);
      Browser.run(
          "failure.cjs", cluster.dashboard(), failure.topic(), failure.check(), failure.message());
      prometheus.await(
          "ALERTS{alertname='TidemarkFinding',check='%s',subject='%s'} and on (check, subject) tidemark_finding_rank == 1"
              .formatted(failure.check(), failure.subject()));
    }
  }

  private static String firstOnDashboard() throws Exception {
    JsonNode first = Http.json(Http.get(cluster.dashboard() + "api/findings")).at("/findings/0");
    return "%s %s: %s"
        .formatted(
            first.path("check").asText(),
            first.path("subject").asText(),
            first.path("message").asText());
  }

  private static void awaitFirstLine(Failure failure, Callable<String> report) throws Exception {
    AtomicReference<String> last = new AtomicReference<>("");
    try {
      Await.until(
          failure.check(),
          () -> {
            last.set(report.call());
            return last.get()
                .lines()
                .limit(1)
                .anyMatch(line ->
                    line.contains(failure.check() + " " + failure.subject() + ":")
                        && line.contains(failure.message()));
          });
    } finally {
      System.out.println(failure + "\n" + last.get());
    }
  }
}
