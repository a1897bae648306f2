package dev.tidemark.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.cli.backup.store.BackupDirectory;
import dev.tidemark.cli.backup.store.Generation;
import dev.tidemark.cli.backup.store.SavedTopic;
import dev.tidemark.cli.common.ExitCodes;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Which generation a restore takes, and what the commands say about one with flaws. */
@Tag("slow")
@Tag("storage")
class GenerationChoiceTest extends WithBackedUpCluster {
  private static final Instant FIRST = Instant.parse("2026-03-01T12:00:00.700Z");
  private static final long TWO_DAYS_MS = 172_800_000;

  /** Generation 1 is flawless, 2 is not one instant, and 3 could read neither topic. */
  @BeforeEach
  void writeThreeGenerations() throws Exception {
    fill("invoices", List.of("a"));
    backup("").requireSuccess();
    try (BackupDirectory directory = BackupDirectory.forWriting(backups, 7, Duration.ofDays(1))) {
      Generation real = directory.read(1);
      for (int number = 1; number <= 3; number++) {
        int read = Math.min(number, 2);
        directory.commit(
            new Generation(
                Generation.VERSION,
                number,
                real.clusterId(),
                timeMs(number) - (number == 2 ? 0 : 60_000),
                List.of(readBy(read, real.topics().get(0))),
                real.cluster(),
                number == 2 ? 0 : timeMs(number),
                number == 2 ? "broker 2 did not respond" : null,
                number == 3 ? List.of("invoices", "refunds") : List.of()));
      }
    }
    start(1, Map.of());
  }

  private static long timeMs(int number) {
    return FIRST.toEpochMilli() + (number - 1) * TWO_DAYS_MS;
  }

  private static SavedTopic readBy(int number, SavedTopic topic) {
    return new SavedTopic(
        topic.name(),
        topic.id(),
        number,
        timeMs(number) - (number == 2 ? 0 : 60_000),
        0,
        topic.replicationFactor(),
        topic.configs(),
        topic.defaults(),
        topic.partitions(),
        topic.offsets());
  }

  private CommandUnderTest planAt(String time) {
    List<String> words = new ArrayList<>(List.of("restore", "--dry-run", "--at", time));
    words.addAll(List.of("--from", backups.toString(), "-b", cluster.servers));
    return CommandUnderTest.run(InputStream.nullInputStream(), words.toArray(String[]::new));
  }

  @Test
  void listingAndVerifyingNameEachFlaw() {
    for (String option : List.of("--list ", "--verify ")) {
      var result = cluster.run("backup " + option + backups);

      assertThat(result.err().lines().filter(line -> line.startsWith("Warning")))
          .containsExactly(
              "Warning: generation 3 is incomplete: it has only an earlier copy, or none, of invoices, refunds.",
              "Warning: generation 2 is not one instant, because broker 2 did not respond.");
    }
  }

  @Test
  void aWholeRestoreOfAnIncompleteGenerationMustBeAskedFor() throws Exception {
    restore("")
        .requireRejected(
            ExitCodes.FAILURE, "invoices, refunds", "--generation 2", "--allow-incomplete");
    assertThat(cluster.admin.listTopics().names().get()).isEmpty();

    var result = restore("--allow-incomplete").requireSuccess();

    assertThat(result.err()).contains("Warning: generation 3 is incomplete");
    assertThat(result.out())
        .contains("Restored invoices from generation 2", "Not restored: the topic refunds");
  }

  @Test
  void otherFlawsAreWarnings() {
    restore("--topic refunds").requireRejected(ExitCodes.FAILURE, "could not read refunds");
    assertThat(restore("--topic invoices --dry-run").requireSuccess().err())
        .contains("Warning: generation 3 is incomplete");
    assertThat(restore("--generation 1 --dry-run").requireSuccess().err())
        .doesNotContain("Warning: generation");
    assertThat(restore("--generation 2").requireSuccess().err())
        .contains("Warning: generation 2 is not one instant, because broker 2 did not respond.");
  }

  @Test
  void aTimeSelectsTheNewestGenerationUpToThen() {
    List<String> listed = cluster.run("backup --list " + backups).out().lines().toList();
    assertThat(listed.get(0)).matches("GENERATION +TIME +TOPIC +PARTITIONS +SIZE +DELETED");
    assertThat(listed).hasSize(3);
    for (String row : listed.subList(1, 3)) {
      String[] cells = row.split(" +", -1);
      assertThat(planAt(cells[1]).requireSuccess().err())
          .contains("generation %s of %s".formatted(cells[0], cells[1]));
    }
    ZoneId here = ZoneId.systemDefault();
    for (String time :
        List.of(
            "2026-03-03T11:59:59Z",
            "2026-03-01 13:00 +01:00",
            "@" + FIRST.getEpochSecond(),
            LocalDate.ofInstant(FIRST, here).toString(),
            LocalDateTime.ofInstant(FIRST, here).withNano(0).toString().replace('T', ' '))) {
      assertThat(planAt(time).requireSuccess().err()).as(time).contains("generation 1 of");
    }
    planAt("1h ago").requireRejected(ExitCodes.FAILURE, "generation 3 is incomplete");
    planAt("2026-03-01T11:59:59Z").requireRejected(ExitCodes.FAILURE, "2026-03-01T12:00:00Z");
    assertThat(planAt("noon").exitCode()).isEqualTo(ExitCodes.USAGE);
    restore("--at 2026-03-01 --generation 1").requireRejected(ExitCodes.USAGE, "--at");
  }
}
