package dev.tidemark.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.protocol.field.RestoreField;
import dev.tidemark.testing.Await;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A whole restore never undoes what has happened in a cluster. */
@Tag("slow")
@Tag("storage")
class RestoreScopeTest extends WithBackedUpCluster {
  private static final Map<String, String> WITH_ACLS =
      Map.of(
          "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
          "super.users", "User:ANONYMOUS");
  private static final String GRANT = " --principal User:bob --operation read --topic t";
  private List<String> records;

  @BeforeEach
  @Override
  void startOneNode() throws Exception {
    backups = dir.resolve("backups");
    start(1, WITH_ACLS);
    records = fill("t", LARGE);
    cluster.commit("g", "t", 1);
    cluster.run("acl add" + GRANT);
    cluster.run("config set --cluster log.retention.ms=3600000");
    cluster.run("quota set --user bob producer_byte_rate=1000");
    backup("").requireSuccess();
  }

  private void interruptRestore(String options) throws Exception {
    var _ = background.submit(() -> restore("--rate 1kB " + options));
    cluster.awaitTopic("t", true);
    Await.until("some records", () -> cluster.offset("t", OffsetSpec.latest()) > 0);
    interrupt();
  }

  /** Release 0.3.0 does the same steps, but its ids do not say what is being restored. */
  private void interruptRestoreOfTheLastRelease(String options) throws Exception {
    interruptRestore(options);
    String id = cluster.describe("t").configs().get(RestoreField.CONFIG);
    cluster.run("config set --topic t tidemark.restore=" + id.replaceFirst("[.][a-z]+$", ""));
  }

  private void revokeAndRaiseRetention() {
    cluster.run("acl remove" + GRANT);
    cluster.run("config set --cluster log.retention.ms=7200000");
  }

  private void assertNotRewound() {
    assertThat(cluster.run("acl list").out()).doesNotContain("bob");
    assertThat(cluster.run("config describe --cluster").out()).contains("7200000");
  }

  @Test
  void theInterruptedRestoreOfATopicDoesNotLetAWholeBackupIn() throws Exception {
    revokeAndRaiseRetention();
    fill("newer", List.of("a"));
    cluster.delete("t");
    interruptRestore("--topic t");

    restore("").requireRejected(ExitCodes.FAILURE, "only into an empty cluster", "newer");
    restore("--allow-used-cluster").requireRejected(ExitCodes.FAILURE, "newer");

    assertNotRewound();
  }

  @Test
  void neitherDoesOneThatTheLastReleaseBegan() throws Exception {
    revokeAndRaiseRetention();
    cluster.delete("t");
    interruptRestoreOfTheLastRelease("--topic t");

    restore("").requireRejected(ExitCodes.FAILURE, "--topic");
    restore("--topic t").requireSuccess();

    assertNotRewound();
    assertThat(cluster.read("t")).isEqualTo(records);
  }

  @Test
  void theClusterOfTheBackupGetsNoAclBackAlthoughItIsEmpty() throws Exception {
    cluster.run("acl remove" + GRANT);
    cluster.run("config unset --cluster log.retention.ms");
    cluster.run("quota unset --user bob producer_byte_rate");
    cluster.delete("t");

    restore("").requireRejected(ExitCodes.FAILURE, "has the id of the backup's cluster");

    assertThat(cluster.run("acl list").out()).doesNotContain("bob");
    assertThat(cluster.admin.listTopics().names().get()).isEmpty();
  }

  @Test
  void aClusterWithConfigsOfItsOwnIsRefusedOrKeepsThem() throws Exception {
    start(1, WITH_ACLS);
    cluster.run("config set --cluster min.insync.replicas=1");
    restore("").requireRejected(ExitCodes.FAILURE, "min.insync.replicas", "--allow-used-cluster");
    cluster.run("config set --cluster log.retention.ms=7200000");

    assertThat(restore("--allow-used-cluster").requireSuccess().err())
        .containsPattern("log.retention.ms .* stays 7200000");

    assertThat(cluster.run("config describe --cluster").out()).contains("7200000");
    assertThat(cluster.run("acl list").out()).contains("bob");
    assertThat(cluster.describe("t").configs()).containsEntry("retention.ms", "3600000");
  }

  @Test
  void theConfigThatAClusterGetsWhenItFormsIsNoSignOfUse() throws Exception {
    start(1, WITH_ACLS);
    cluster.run("config set --cluster tidemark.internal.topics.grow.enable=true");

    restore("").requireSuccess();

    assertThat(cluster.run("acl list").out()).contains("bob");
  }

  @Test
  void aFinishedRestoreIsNotRepeated() throws Exception {
    start(1, WITH_ACLS);
    restore("").requireSuccess();
    revokeAndRaiseRetention();

    restore("").requireRejected(ExitCodes.FAILURE, "only into an empty cluster");
    cluster.delete("t");
    restore("").requireRejected(ExitCodes.FAILURE, "of its own");

    assertNotRewound();
  }

  @Test
  void aContinuedRestoreKeepsWhatHasChangedSinceItsInterruption() throws Exception {
    cluster.create("unloaded", 1, Map.of());
    backup("").requireSuccess();
    start(1, WITH_ACLS);
    interruptRestore("");
    revokeAndRaiseRetention();
    cluster.run("config set --topic t retention.ms=-1");
    cluster.run("config set --topic unloaded retention.ms=-1");
    cluster.commit("g", "t", 3);

    assertThat(restore("").requireSuccess().out()).contains("Restored the cluster");

    assertNotRewound();
    assertThat(cluster.committed("g", "t").offset()).isEqualTo(3);
    assertThat(cluster.describe("t").configs()).containsEntry("retention.ms", "-1");
    assertThat(cluster.describe("unloaded").configs()).containsEntry("retention.ms", "-1");
    assertThat(cluster.run("quota list").out()).contains("bob");
    assertThat(cluster.read("t")).isEqualTo(records);
  }

  @Test
  void aWholeRestoreThatTheLastReleaseBeganContinues() throws Exception {
    start(1, WITH_ACLS);
    interruptRestoreOfTheLastRelease("");
    cluster.create("stray", 1, Map.of());

    restore("").requireSuccess();

    assertThat(cluster.read("t")).isEqualTo(records);
    assertThat(cluster.run("quota list").out()).contains("bob");
  }

  @Test
  void onceATopicIsOpenOnlyTheUnfinishedOnesAreTouched() throws Exception {
    fill("open", List.of("a"));
    fill("gone", List.of("a"));
    backup("").requireSuccess();
    start(1, WITH_ACLS);
    interruptRestore("");
    restore("--topic open --topic gone").requireSuccess();
    cluster.write("open", List.of("b"));
    cluster.delete("gone");

    assertThat(restore("").requireSuccess().out()).contains("Not restored: the topic gone");

    assertThat(cluster.admin.listTopics().names().get()).containsOnly("t", "open");
    assertThat(cluster.read("open")).hasSize(2);
    assertThat(cluster.read("t")).isEqualTo(records);
  }

  @Test
  void anApplicationThatAlreadyRunsWouldMissItsOffsetsAndStopsTheRestore() throws Exception {
    start(1, WITH_ACLS);
    try (var member = cluster.consumer(Map.of("group.id", "g"))) {
      member.subscribe(List.of("t"));
      Await.until(
          "the assignment",
          () -> member.poll(Duration.ofMillis(20)).isEmpty() && !member.assignment().isEmpty());

      restore("").requireRejected(ExitCodes.FAILURE, "members in g");
    }
    restore("").requireSuccess();

    assertThat(cluster.committed("g", "t").offset()).isEqualTo(1);
  }
}
