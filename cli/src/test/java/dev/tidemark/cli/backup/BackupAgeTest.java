package dev.tidemark.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.cli.LocalNodes;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.cli.health.PrintedRemedies;
import dev.tidemark.metadata.BackupKeys;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.Http;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What {@code doctor} and the metrics say about a cluster's last complete backup. */
@Tag("slow")
@Tag("storage")
class BackupAgeTest {
  private static final String NOT_RECORDED = "has not recorded this backup";

  @TempDir Path dir;
  private LocalNodes nodes;
  private final PrintedRemedies remedies =
      new PrintedRemedies(() -> nodes.run(PrintedRemedies.DOCTOR).json());

  @AfterEach
  void stop() throws IOException {
    nodes.close();
  }

  private void start(String name, int... ids) throws IOException {
    nodes = new LocalNodes(dir.resolve(name), ids.length);
    for (int id : ids) {
      nodes.config(id).put("tidemark.http.listener", "127.0.0.1:0");
    }
    nodes.start(ids);
  }

  private CommandUnderTest run(String line) throws IOException {
    return nodes.run(line).requireSuccess();
  }

  private String backup() {
    return "backup --to " + dir.resolve("backups");
  }

  private JsonNode lastBackup() throws Exception {
    return remedies.doctor().call().get("lastBackup");
  }

  private String metrics(int id) throws Exception {
    return Http.get("http://127.0.0.1:" + nodes.node(id).httpPort() + "/metrics").body();
  }

  private void setAge(Duration age) throws IOException {
    long timestampMs = System.currentTimeMillis() - age.toMillis();
    run("config set --cluster " + BackupKeys.TIMESTAMP + "=" + timestampMs);
  }

  @Test
  void aClusterIsSilentBeforeItsFirstBackupAndAfterBackupsAreGivenUp() throws Exception {
    start("cluster", 1);
    assertThat(run("doctor --all").out() + metrics(1)).doesNotContain("backup_", " backup");

    long beforeMs = System.currentTimeMillis();
    assertThat(run(backup()).err()).doesNotContain(NOT_RECORDED);
    assertThat(lastBackup().get("timestampMs").asLong())
        .isBetween(beforeMs, System.currentTimeMillis());
    assertThat(run("doctor").out()).containsPattern("The last complete backup is \\d+ s old");

    setAge(Duration.ofDays(7));
    assertThat(run("doctor").out()).contains("7 days old").doesNotContain("backup-overdue");
    assertThat(metrics(1))
        .containsPattern("tidemark_backup_age_seconds 604[89]\\d\\d")
        .contains("tidemark_backup_max_age_seconds 691200");
    setAge(Duration.ofDays(-30));
    assertThat(run("doctor").out()).contains("backup-overdue", "30 days ahead");
    setAge(Duration.ofDays(9));
    assertThat(run("doctor").out())
        .contains("WARNING backup-overdue cluster", "9 days old, and the limit is 8 days");
    remedies.follow("backup-overdue", "config describe").requireSuccess();

    run(remedies.printed("backup-overdue", "config unset"));

    assertThat(run("doctor --all").out() + metrics(1)).doesNotContain("backup_", " backup");
  }

  @Test
  void theRecordSurvivesAFailoverAndARestartButNotARestore() throws Exception {
    start("old", 1, 2, 3);
    nodes.run("produce t", "a").requireSuccess();
    run(backup() + " --max-age 90m");
    long beforeMs = System.currentTimeMillis();
    run(backup());
    Await.until("the record", () -> lastBackup().path("timestampMs").asLong() >= beforeMs);
    long timestampMs = lastBackup().get("timestampMs").asLong();

    nodes.kill(1, 2, 3);
    nodes.start(2, 3);

    Await.until("the record", () -> lastBackup().path("timestampMs").asLong() == timestampMs);
    assertThat(metrics(3)).contains("tidemark_backup_max_age_seconds 5400");

    nodes.close();
    start("new", 1);
    assertThat(run("restore --from " + dir.resolve("backups")).out())
        .doesNotContain("tidemark.backup");
    assertThat(run("config describe --cluster").out()).doesNotContain("tidemark.backup");
  }

  @Test
  void thePermissionsOfTheLastReleaseGiveABackupAndANoteWhoseRemedyWorks() throws Exception {
    nodes = new LocalNodes(dir.resolve("cluster"), 1).secured();
    nodes.start(1);
    String grant = "acl add --principal User:alice --operation describe,describe-configs";
    run(grant + " --cluster");
    run(grant + ",read --topic *");
    run(grant + " --group *");

    String note =
        nodes
            .runAs("alice", backup(), "")
            .requireSuccess()
            .err()
            .lines()
            .filter(line -> line.contains(NOT_RECORDED))
            .findAny()
            .orElseThrow();
    assertThat(lastBackup().isNull()).isTrue();
    run(note.replaceFirst(".*with: tidemark ", "").replace("'", ""));

    assertThat(nodes.runAs("alice", backup() + " --max-age 1h", "").requireSuccess().err())
        .doesNotContain(NOT_RECORDED);
    assertThat(lastBackup().get("maxAgeMs").asLong()).isEqualTo(3_600_000);
    nodes
        .runAs("alice", "config set --cluster log.retention.ms=1 " + BackupKeys.MAX_AGE + "=1", "")
        .requireRejected(ExitCodes.FAILURE, "alter-configs");
  }

  @Test
  void theLevelCanBeLoweredAndBackupsAreStillRecorded() throws Exception {
    start("cluster", 1);
    run(backup());

    try (Admin admin = Admin.create(Map.of("bootstrap.servers", nodes.address(1)))) {
      var lower = new FeatureUpdate((short) 4, FeatureUpdate.UpgradeType.SAFE_DOWNGRADE);
      admin
          .updateFeatures(Map.of("tidemark.version", lower), new UpdateFeaturesOptions())
          .all()
          .get();
    }

    long beforeMs = System.currentTimeMillis();
    run(backup());
    assertThat(lastBackup().get("timestampMs").asLong()).isGreaterThanOrEqualTo(beforeMs);
    nodes
        .run("config set --broker 1 " + BackupKeys.MAX_AGE + "=1")
        .requireRejected(ExitCodes.FAILURE, "cannot be set on one broker");
  }
}
