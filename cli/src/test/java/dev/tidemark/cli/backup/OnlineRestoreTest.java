package dev.tidemark.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.metadata.DefaultReplicaMarks;
import dev.tidemark.server.link.GroupOffsets;
import dev.tidemark.server.link.TopicFacts;
import dev.tidemark.testing.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a restored topic or cluster has. */
@Tag("slow")
@Tag("storage")
class OnlineRestoreTest extends WithBackedUpCluster {
  private static final TopicPartition T0 = new TopicPartition("t", 0);

  @Test
  void recordsKeepOffsetsTimestampsAndHeadersAndGroupsTheirOffsets() throws Exception {
    cluster.create(
        "t", 3, Map.of("message.timestamp.type", "LogAppendTime", "max.message.bytes", "9000000"));
    try (var producer = cluster.producer(Map.of("compression.type", "gzip", "linger.ms", "1000"))) {
      for (int i = 0; i < 10; i++) {
        var _ =
            producer.send(
                new ProducerRecord<>(
                    "t", 0, "k" + i, "v", new RecordHeaders().add("h", new byte[] {1})));
      }
    }
    cluster.write("t", List.of("x".repeat(5_000_000), "last"));
    cluster.admin.deleteRecords(Map.of(T0, RecordsToDelete.beforeOffset(4))).all().get();
    cluster.run("config set --topic t cleanup.policy=compact");
    cluster.commit("reader", "t", 7);
    cluster.commit("ahead", "t", 99);
    GroupOffsets groups = new GroupOffsets(cluster.admin, "here");
    groups.restart("queue", Map.of(T0, 6L));
    List<String> records = cluster.read("t");
    TopicFacts before = cluster.describe("t");
    backup("").requireSuccess();
    cluster.delete("t");

    restore("--topic t").requireSuccess();

    assertThat(cluster.read("t")).hasSize(8).isEqualTo(records);
    assertThat(cluster.offset("t", OffsetSpec.earliest())).isEqualTo(4);
    assertThat(cluster.describe("t"))
        .usingRecursiveComparison()
        .ignoringFields("id")
        .isEqualTo(before);
    assertThat(cluster.committed("reader", "t")).isEqualTo(new OffsetAndMetadata(7, "note"));
    assertThat(cluster.committed("ahead", "t").offset()).isEqualTo(12);
    assertThat(groups.startOffsets("queue")).containsEntry(T0, 6L);
    restore("--topic t").requireRejected(ExitCodes.FAILURE, "overwrites nothing", "--as NEW");
  }

  @Test
  void onlyCommittedTransactionsAreRestoredAndAnOpenOneHidesNothing() throws Exception {
    cluster.create("t", 1, Map.of());
    try (var producer = cluster.producer(Map.of("transactional.id", "id"))) {
      producer.initTransactions();
      for (String value : List.of("aborted", "committed", "open")) {
        producer.beginTransaction();
        producer.send(new ProducerRecord<>("t", value)).get();
        if (value.equals("aborted")) {
          producer.abortTransaction();
        } else if (value.equals("committed")) {
          producer.commitTransaction();
        }
      }
      cluster.write("t", List.of("plain"));
      backup("").requireSuccess();
      producer.commitTransaction();
    }
    backup("").requireSuccess();
    List<String> all = cluster.read("t");

    restore("--topic t --as first --generation 1").requireSuccess();
    restore("--topic t --as second").requireSuccess();

    assertThat(cluster.read("first")).containsExactly(all.get(0), all.get(2));
    assertThat(cluster.read("second")).hasSize(3).isEqualTo(all);
    assertThat(cluster.offset("second", OffsetSpec.latest())).isEqualTo(7);
  }

  @Test
  void aKeyWhoseTombstoneWasPurgedBetweenBackupsStaysDeleted() throws Exception {
    cluster.create(
        "t",
        1,
        Map.of(
            "cleanup.policy",
            "compact",
            "delete.retention.ms",
            "0",
            "max.compaction.lag.ms",
            "50"));
    try (var producer = cluster.producer(Map.of())) {
      producer.send(new ProducerRecord<>("t", "gone", "v")).get();
      producer.send(new ProducerRecord<>("t", "stays", "v")).get();
      backup("").requireSuccess();
      producer.send(new ProducerRecord<>("t", "gone", null)).get();
      Await.until(
          "the purge",
          () -> {
            producer.send(new ProducerRecord<>("t", "filler", "v")).get();
            return !cluster.read("t").toString().contains("gone");
          });
    }
    backup("").requireSuccess();

    restore("--topic t --as copy").requireSuccess();

    assertThat(cluster.read("copy"))
        .containsAll(cluster.read("t"))
        .noneMatch(one -> one.contains("gone"));
  }

  @Test
  void oldRecordsChangeNoConfigAndGetAWarningOnlyIfTheyWouldExpire() throws Exception {
    cluster.create("t", 1, Map.of());
    cluster.write("t", List.of("new"));
    try (var producer = cluster.producer(Map.of())) {
      producer
          .send(
              new ProducerRecord<>(
                  "t", 0, System.currentTimeMillis() - Duration.ofDays(9).toMillis(), "k", "old"))
          .get();
    }
    backup("").requireSuccess();

    assertThat(restore("--topic t --as a").requireSuccess().err()).doesNotContain("retention");
    assertThat(cluster.describe("a").explicitKeys()).isEmpty();

    cluster.create("b", 1, Map.of("tidemark.retention.time", "record"));
    assertThat(restore("--topic t --as b --dry-run").requireSuccess().err())
        .contains("deleted when the restore ends");
  }

  @Test
  void anAutoCreatedTopicIsFilledAndAnActiveGroupGetsItsOffsetsLater() throws Exception {
    cluster.create("t", 2, Map.of());
    cluster.write("t", List.of("a", "b"));
    cluster.commit("g", "t", 1);
    backup("").requireSuccess();
    cluster.delete("t");
    String advice;
    try (var member = cluster.consumer(Map.of("group.id", "g"))) {
      member.subscribe(List.of("t"));
      Await.until(
          "the assignment",
          () -> member.poll(Duration.ofMillis(20)).isEmpty() && !member.assignment().isEmpty());
      backup("").requireSuccess();

      advice = restore("--topic t").requireSuccess().err();
      restore("--topic t --group g").requireRejected(ExitCodes.FAILURE, "members in g");
    }
    cluster.run(advice.replaceFirst("(?s).*run: tidemark (.*) --bootstrap-server.*", "$1"));

    assertThat(cluster.read("t")).hasSize(2);
    assertThat(cluster.describe("t").partitions()).isEqualTo(2);
    assertThat(cluster.committed("g", "t").offset()).isEqualTo(1);

    cluster.commit("g", "t", 2);
    assertThat(restore("--topic t --group g").requireSuccess().err())
        .contains("The offset of g in t-0 was 2.");
  }

  @Test
  void aGroupThatHasChangedItsTypeDoesNotStopARestore() throws Exception {
    List<String> records = fill("t", List.of("a"));
    cluster.commit("g", "t", 1);
    backup("").requireSuccess();
    cluster.run("group delete g");
    new GroupOffsets(cluster.admin, "here").restart("g", Map.of(T0, 0L));
    cluster.delete("t");

    assertThat(restore("--topic t").requireSuccess().err()).contains("cannot set the offsets of g");
    assertThat(cluster.read("t")).isEqualTo(records);
  }

  @Test
  void theManualsCommandsWork() throws Exception {
    List<String> records = fill("orders", List.of("a"));
    List<String> commands =
        Files.readAllLines(Path.of("../docs/run/backup.md")).stream()
            .map(String::strip)
            .filter(line -> line.matches("bin/tidemark .* /backups/main.*"))
            .filter(line -> !line.contains("--every")) // which never ends
            .map(line ->
                line.replace("bin/tidemark ", "").replace("/backups/main", backups.toString()))
            .toList();
    List<String> restores = commands.stream().filter(one -> one.startsWith("restore ")).toList();
    assertThat(restores).hasSize(3);

    commands.stream().filter(one -> one.startsWith("backup ")).forEach(cluster::run);
    cluster.delete("orders");
    restores.subList(0, 2).forEach(cluster::run);
    assertThat(cluster.read("orders-old")).isEqualTo(records).isEqualTo(cluster.read("orders"));
    start(1, Map.of());
    cluster.run(restores.get(2));
    assertThat(cluster.read("orders")).isEqualTo(records);
  }

  @Test
  void anInterruptedRestoreContinuesAndHoldsProducersBack() throws Exception {
    List<String> records = fill("t", LARGE);
    backup("").requireSuccess();
    cluster.delete("t");
    var _ = background.submit(() -> restore("--topic t --rate 1kB"));
    cluster.awaitTopic("t", true);
    Await.until("some records", () -> cluster.offset("t", OffsetSpec.latest()) > 0);
    interrupt();

    try (var producer = cluster.producer(Map.of())) {
      var held = producer.send(new ProducerRecord<>("t", "new"));
      var incomplete = backup("");
      restore("--topic t").requireSuccess();

      assertThat(incomplete.err()).contains("t is left out", "only an earlier copy");
      assertThat(incomplete.exitCode()).isOne();
      assertThat(held.get().offset()).isEqualTo(records.size());
    }
    assertThat(cluster.read("t").subList(0, records.size())).isEqualTo(records);
  }

  @Test
  void aSmallerClusterGetsTopicsConfigsAndQuotasAndDropsNoNewWrite() throws Exception {
    start(3, Map.of("log.retention.ms", "-1"));
    List<String> records = fill("t", List.of("a", "b"));
    cluster.create("quorum", 1, Map.of("min.insync.replicas", "2", "tidemark.commit.slack", "1"));
    cluster.write("quorum", List.of("a"));
    cluster.run("config set --cluster log.segment.bytes=7000000");
    cluster.run("config set --group g share.auto.offset.reset=earliest");
    var anyUser = new ClientQuotaEntity(Collections.singletonMap(ClientQuotaEntity.USER, null));
    cluster
        .admin
        .alterClientQuotas(
            List.of(
                new ClientQuotaAlteration(
                    anyUser, List.of(new ClientQuotaAlteration.Op("producer_byte_rate", 1e7)))))
        .all()
        .get();
    cluster.commit("g", "t", 1);
    backup("").requireSuccess();
    restore("--topic quorum --as again").requireSuccess();
    assertThat(cluster.read("again")).isEqualTo(cluster.read("quorum"));
    Await.until(
        "quorum commit", () -> CommitConfig.of(cluster.describe("again").configs()).isQuorum());
    restore("").requireRejected(ExitCodes.FAILURE, "only into an empty cluster");
    start(1, Map.of());

    assertThat(restore("").requireSuccess().err())
        .contains("tidemark.commit.slack")
        .doesNotContain("set-replication-factor");
    assertThat(cluster.describe("t").configs()).containsKey(DefaultReplicaMarks.TARGET);

    cluster.write("t", List.of("c")); // with the producer id and sequence of "a"
    assertThat(cluster.read("t")).hasSize(3).containsAll(records);
    assertThat(cluster.describe("t").configs())
        .containsEntry("retention.ms", "-1")
        .containsEntry("segment.bytes", "7000000");
    assertThat(cluster.run("config describe --group g").out()).contains("earliest");
    assertThat(cluster.admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get())
        .containsOnlyKeys(anyUser);
    assertThat(cluster.committed("g", "t").offset()).isEqualTo(1);
    backup("").requireRejected(ExitCodes.FAILURE, "give each cluster its own directory");
  }
}
