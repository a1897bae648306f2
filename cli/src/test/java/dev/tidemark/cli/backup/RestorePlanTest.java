package dev.tidemark.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.common.ExitCodes;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a restore says before it changes anything. */
@Tag("slow")
@Tag("storage")
class RestorePlanTest extends WithBackedUpCluster {
  private static final String AUTHORIZER = "authorizer.class.name";
  private static final String STANDARD = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
  private static final String SUPER_USERS = "super.users";
  private static final String SELF = "User:ANONYMOUS";

  private static List<String> rows(String text) {
    return text.lines().map(line -> line.replaceAll("  +", "|")).toList();
  }

  @Test
  void aDryRunPrintsEachChangeAndNeitherMakesOneNorReadsRecords() throws Exception {
    start(1, Map.of(AUTHORIZER, STANDARD, SUPER_USERS, SELF, "log.retention.bytes", "5000000"));
    cluster.create("t", 2, Map.of("segment.ms", "9000000"));
    cluster.write("t", List.of("a", "b"));
    cluster.commit("g", "t", 1);
    cluster.run("acl add --principal User:bob --operation read --prefixed --topic t");
    cluster.run("config set --cluster log.retention.ms=3600000 min.insync.replicas=1");
    cluster.run("quota set --user bob producer_byte_rate=1000");
    backup("").requireSuccess();
    start(1, Map.of(AUTHORIZER, STANDARD, SUPER_USERS, SELF));
    Path file = files(".log").get(0);
    Files.move(file, dir.resolve("aside"));

    List<String> plan = rows(restore("--dry-run").requireSuccess().out());

    assertThat(plan)
        .containsExactly(
            "KIND|RESOURCE|KEY|OLD|NEW",
            "acl|topic prefix t|User:bob from *|-|allow read",
            "config|cluster|log.retention.ms|-|3600000",
            "config|cluster|min.insync.replicas|2|1",
            "quota|user bob|producer_byte_rate|-|1000",
            "topic|t|partitions|-|2",
            "topic|t|replication factor|-|1",
            "topic|t|records|-|0.00014 MB",
            "config|topic t|retention.bytes|-|5000000",
            "config|topic t|segment.ms|-|9000000",
            "offset|group g|t-0|-|1");
    var all = new ListTopicsOptions().listInternal(true);
    assertThat(cluster.admin.listTopics(all).names().get()).isEmpty();
    assertThat(cluster.run("acl list").out()).doesNotContain("bob");
    assertThat(restore("").err()).contains("nothing is restored, because of damage");
    assertThat(cluster.admin.listTopics(all).names().get()).isEmpty();

    Files.move(dir.resolve("aside"), file);
    var done = restore("").requireSuccess();
    assertThat(rows(done.err())).containsSequence(plan);
    assertThat(done.out()).startsWith("Restored t from generation 1");
    assertThat(done.err()).contains("state directories", "outside the cluster");
    assertThat(cluster.describe("t").explicitKeys()).containsOnly("retention.bytes", "segment.ms");
  }

  @Test
  void anExistingTopicAndItsOffsetsAreShownWithTheirOldValues() throws Exception {
    cluster.create("t", 2, Map.of("retention.ms", "-1"));
    cluster.write("t", List.of("a", "b"));
    cluster.commit("g", "t", 1);
    backup("").requireSuccess();
    cluster.commit("g", "t", 2);

    assertThat(rows(restore("--topic t --group g --dry-run").requireSuccess().out()))
        .containsExactly("KIND|RESOURCE|KEY|OLD|NEW", "offset|group g|t-0|2|1");
    assertThat(cluster.committed("g", "t").offset()).isEqualTo(2);

    cluster.delete("t");
    cluster.create("t", 1, Map.of("retention.ms", "5000"));
    cluster.commit("g", "t", 0);
    assertThat(rows(restore("--topic t --dry-run").requireSuccess().out()))
        .contains(
            "topic|t|partitions|1|2",
            "config|topic t|retention.ms|5000|-1",
            "offset|group g|t-0|0|1");
  }

  @Test
  void aTopicThatTheClusterWouldRejectStopsTheRestoreBeforeTheFirstIsCreated() throws Exception {
    fill("a", List.of("a"));
    fill("b.c", List.of("a"));
    backup("").requireSuccess();
    cluster.delete("a");
    cluster.delete("b.c");
    cluster.create("b_c", 1, Map.of());

    restore("--topic a --topic b.c").requireRejected(ExitCodes.FAILURE, "b_c");

    assertThat(cluster.admin.listTopics().names().get()).containsOnly("b_c");
  }

  @Test
  void aCopyGetsAGroupsOffsetsOnlyOnRequest() throws Exception {
    fill("t", List.of("a", "b"));
    cluster.commit("g", "t", 1);
    backup("").requireSuccess();

    String advice = restore("--topic t --as copy").requireSuccess().err();
    assertThat(cluster.committed("g", "copy")).isNull();

    cluster.run(advice.replaceFirst("(?s).*run: tidemark (.*) --bootstrap-server.*", "$1"));
    assertThat(cluster.committed("g", "copy").offset()).isEqualTo(1);
  }

  @Test
  void aGroupWhoseNextRecordsAreNotInTheBackupIsNamed() throws Exception {
    fill("t", List.of("a", "b", "c", "d"));
    cluster.commit("g", "t", 1);
    var purge = Map.of(new TopicPartition("t", 0), RecordsToDelete.beforeOffset(3));
    cluster.admin.deleteRecords(purge).all().get();
    backup("").requireSuccess();
    cluster.delete("t");

    assertThat(restore("--topic t --dry-run").requireSuccess().err())
        .contains("Warning: g has the offset 1 in t-0, whose copy starts at 3");
  }

  @Test
  void aCopyThatMoreUsersCouldReadIsRefused() throws Exception {
    start(1, Map.of(AUTHORIZER, STANDARD, SUPER_USERS, SELF));
    fill("salaries", List.of("a"));
    String denial = " --principal User:bob --deny --operation all --topic ";
    cluster.run("acl add --principal User:bob --operation read --topic *");
    cluster.run("acl add" + denial + "salaries");
    backup("").requireSuccess();

    restore("--topic salaries --as old").requireRejected(ExitCodes.FAILURE, "User:bob", "ACL");
    cluster.run("acl remove" + denial + "salaries"); // as when it is deleted with its topic
    var refused = restore("--topic salaries --as old");
    refused.requireRejected(ExitCodes.FAILURE, "User:bob");
    assertThat(cluster.admin.listTopics().names().get()).containsOnly("salaries");

    cluster.run(refused.err().replaceFirst("(?s).*run: tidemark (.*) --bootstrap-server.*", "$1"));
    restore("--topic salaries --as old").requireSuccess();
    assertThat(restore("--topic salaries --as open --allow-new-readers").requireSuccess().err())
        .contains("Warning: the ACLs let User:bob read open, but not salaries");
  }

  @Test
  void soIsOneThatNoAclWouldCoverWhereThatAdmitsEveryone() throws Exception {
    for (String isOpen : List.of("false", "true")) {
      backups = dir.resolve(isOpen);
      start(
          1,
          Map.of(
              AUTHORIZER, STANDARD, SUPER_USERS, SELF, "allow.everyone.if.no.acl.found", isOpen));
      fill("salaries", List.of("a"));
      cluster.run("acl add --principal User:ann --operation read --topic salaries");
      backup("").requireSuccess();

      var result = restore("--topic salaries --as old");

      assertThat(result.exitCode()).as(result.err()).isEqualTo(isOpen.equals("true") ? 1 : 0);
      assertThat(result.err().contains("let User:* read old")).isEqualTo(isOpen.equals("true"));
    }
  }

  @Test
  void aTopicThatLeavesItsAclsBehindSaysSo() throws Exception {
    start(1, Map.of(AUTHORIZER, STANDARD, SUPER_USERS, SELF));
    fill("salaries", List.of("a"));
    cluster.run("acl add --principal User:bob --deny --operation read --topic salaries");
    backup("").requireSuccess();
    start(1, Map.of());

    assertThat(restore("--topic salaries").requireSuccess().err())
        .contains("Warning: the backup has ACLs for salaries that this cluster lacks", "User:bob");
  }

  @Test
  void aUserWhoLacksAnyPermissionChangesNothing() throws Exception {
    fill("t", List.of("a", "b"));
    cluster.commit("g", "t", 1);
    var purge = Map.of(new TopicPartition("t", 0), RecordsToDelete.beforeOffset(1));
    cluster.admin.deleteRecords(purge).all().get();
    backup("").requireSuccess();
    start(1, Map.of(AUTHORIZER, STANDARD, "allow.everyone.if.no.acl.found", "true"));
    cluster.run("acl add --principal User:* --operation all --topic t --group g --cluster");

    for (String needed :
        List.of(
            "write --topic t",
            "delete --topic t",
            "alter-configs --topic t",
            "read --topic t",
            "read --group g",
            "alter --cluster")) {
      String denial = " --principal User:* --deny --operation " + needed;
      cluster.run("acl add" + denial);

      restore("--topic t").requireRejected(ExitCodes.FAILURE, "tidemark acl add");

      assertThat(cluster.admin.listTopics().names().get()).as(needed).isEmpty();
      cluster.attempt("acl remove" + denial); // the last one denies its own removal
    }
  }
}
