package dev.tidemark.matrix;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.tidemark.docs.GeneratedSection;
import dev.tidemark.process.LinkedNetwork;
import dev.tidemark.server.s3.SeaweedFs;
import dev.tidemark.testing.Needed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the matrix on Tidemark, and its failed cells on Kafka. With {@code
 * -Dtidemark.matrix.benchmark=true} it runs all of it on both, and prints when the clients resumed.
 * {@link Selection} has the properties for running a part.
 */
@Tag("slow")
@Tag("matrix")
class ClientMatrixIT {
  private static final Path MANUAL = Path.of("../docs/reference/compatibility.md");
  private static final Path OUTPUT = Path.of("target/matrix").toAbsolutePath();
  private static final boolean IS_BENCHMARK = Boolean.getBoolean("tidemark.matrix.benchmark");
  private static final Selection SELECTION = Selection.fromProperties();

  private static final Results tidemark = new Results("Tidemark");
  private static final Results kafka = new Results("Kafka");
  private static final List<String> spinning = new ArrayList<>();

  @TempDir static Path directory;

  @BeforeAll
  @Timeout(value = 45, unit = TimeUnit.MINUTES) // for the benchmark
  static void run() throws Exception {
    Needed.of(LinkedNetwork.isPossible(), "all of 127.0.0.0/8");
    runOnTidemark();
    IO.println("Tidemark:\n" + tidemark.table());
    Selection onKafka = (IS_BENCHMARK ? SELECTION : SELECTION.of(tidemark.failedCells())).onKafka();
    if (!onKafka.logs().isEmpty() || !onKafka.faults().isEmpty()) {
      runOnKafka(onKafka);
      IO.println("Kafka:\n" + kafka.table());
    }
    if (IS_BENCHMARK) {
      IO.println("Seconds until producer / consumer resume, with Kafka's in parentheses.");
      IO.println("Bold is more than a second later than on Kafka.\n" + tidemark.timesBeside(kafka));
    }
  }

  private static void runOnTidemark() throws Exception {
    Path output = Files.createDirectories(OUTPUT.resolve("tidemark"));
    try (SeaweedFs store = SeaweedFs.start(directory.resolve("store"));
        TidemarkNodes nodes = new TidemarkNodes(store, output);
        Logs logs = new Logs(nodes)) {
      logs.makeCommon();
      if (!SELECTION.logs().stream().allMatch(Log::existsInKafka)) {
        logs.makeOwn(nodes, directory.resolve("backups"));
      }
      try (MatrixRun run = new MatrixRun(nodes, logs, SELECTION, tidemark, output)) {
        run.readLogs();
        spinning.addAll(IdleFetches.excess(nodes, run.traffic(), SELECTION));
        run.goThroughFaults();
        spinning.addAll(IdleFetches.excess(nodes, run.traffic(), SELECTION));
      }
    }
  }

  private static void runOnKafka(Selection selection) throws Exception {
    Path output = Files.createDirectories(OUTPUT.resolve("kafka"));
    try (KafkaNodes nodes = new KafkaNodes(directory, output);
        Logs logs = new Logs(nodes)) {
      nodes.awaitReady();
      logs.makeCommon();
      try (MatrixRun run = new MatrixRun(nodes, logs, selection, kafka, output)) {
        run.readLogs();
        run.goThroughFaults();
      }
    }
  }

  @Test
  void aClientFailsOnlyWhereItFailsOnKafkaInTheSameWay() {
    assertThat(tidemark.failedCells())
        .filteredOn(cell -> !tidemark.outcomeOf(cell).equals(kafka.outcomeOf(cell)))
        .as(
            "Tidemark:%n%s%nKafka:%n%s%nThe logs are in %s",
            tidemark.table(), kafka.table(), OUTPUT)
        .isEmpty();
  }

  @Test
  void noConsumerSpinsAtTheEndOfALog() {
    assertThat(spinning).isEmpty();
  }

  @Test
  void theManualShowsTheOutcomes() throws IOException {
    assumeTrue(SELECTION.equals(Selection.ALL), "only a part of the matrix was selected");

    GeneratedSection.require(MANUAL, "from the client matrix", tidemark.table());
  }
}
