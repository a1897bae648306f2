package dev.tidemark.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.testing.Await;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a restore holds of applications that were running during the backup. */
@Tag("slow")
@Tag("storage")
class OneInstantTest extends WithBackedUpCluster {
  private static final Map<String, String> COMPACTED =
      Map.of(
          "cleanup.policy",
          "compact",
          "internal.segment.bytes",
          "2000",
          "min.cleanable.dirty.ratio",
          "0.01");

  private List<String> restored(String topic) throws Exception {
    restore("--topic %s --as %s-copy --replication-factor 1".formatted(topic, topic))
        .requireSuccess();
    return cluster.read(topic + "-copy").stream()
        .map(line -> line.replaceFirst(".*=", ""))
        .toList();
  }

  @Test
  void aPositionInACompactedTopicIsThatOfTheLastRestoredRecord() throws Exception {
    fill("bulk", LARGE);
    cluster.create("lines", 1, Map.of());
    cluster.create("position", 1, COMPACTED);
    AtomicBoolean isDone = new AtomicBoolean();
    var source =
        background.submit(() -> {
          try (var producer = cluster.producer(Map.of("linger.ms", "0"))) {
            for (int line = 1; !isDone.get(); line++) {
              producer.send(new ProducerRecord<>("lines", "" + line)).get();
              producer.send(new ProducerRecord<>("position", "file", "" + line)).get();
            }
          }
          return null;
        });
    Await.until("a position", () -> cluster.offset("position", OffsetSpec.latest()) > 100);

    assertThat(backup("--rate 1MB").requireSuccess().err()).doesNotContain("not one instant");

    isDone.set(true);
    source.get();
    List<String> positions = restored("position");
    int position = Integer.parseInt(positions.get(positions.size() - 1));
    assertThat(restored("lines")).hasSizeBetween(position, position + 1);
  }

  @Test
  void aCommittedTransactionIsWholeAlthoughOneOfItsMarkersIsMissing() throws Exception {
    start(
        2,
        Map.of(
            "transaction.state.log.min.isr",
            "1",
            "min.insync.replicas",
            "1",
            "broker.session.timeout.ms",
            "3000",
            "broker.heartbeat.interval.ms",
            "300"));
    cluster.create(
        new NewTopic("stuck", Map.of(0, List.of(1, 2)))
            .configs(Map.of("min.insync.replicas", "2")));
    cluster.create(new NewTopic("marked", Map.of(0, List.of(1))));
    TopicPartition input = new TopicPartition("marked", 0);
    try (var producer = cluster.producer(Map.of("transactional.id", "id"));
        var consumer = cluster.consumer(Map.of("group.id", "app"))) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("stuck", "debit")).get();
      producer.send(new ProducerRecord<>("marked", "credit")).get();
      producer.sendOffsetsToTransaction(
          Map.of(input, new OffsetAndMetadata(1)), consumer.groupMetadata());
      cluster.kill(2);
      Await.until(
          "an ISR too small for the marker",
          () ->
              cluster
                      .admin
                      .describeTopics(List.of("stuck"))
                      .allTopicNames()
                      .get()
                      .get("stuck")
                      .partitions()
                      .get(0)
                      .isr()
                      .size()
                  == 1);
      producer.commitTransaction();
    }

    assertThat(backup("").requireSuccess().err()).doesNotContain("not one instant");

    assertThat(cluster.read("stuck")).isEmpty();
    start(1, Map.of());
    restore("").requireSuccess();
    assertThat(cluster.read("stuck")).singleElement().asString().endsWith("debit");
    assertThat(cluster.read("marked")).singleElement().asString().endsWith("credit");
    assertThat(cluster.committed("app", "marked").offset()).isOne();
  }

  @Test
  void theOffsetsOfAnOpenTransactionOfADeletedGroupAndOfALinkAreLeftOut() throws Exception {
    fill("t", List.of("a", "b", "c"));
    cluster.commit("app", "t", 1);
    cluster.commit("gone", "t", 1);
    cluster.commit("__tidemark-link-east", "t", 1);
    cluster.admin.deleteConsumerGroups(List.of("gone")).all().get();
    try (var producer = cluster.producer(Map.of("transactional.id", "id"));
        var consumer = cluster.consumer(Map.of("group.id", "app"))) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.sendOffsetsToTransaction(
          Map.of(new TopicPartition("t", 0), new OffsetAndMetadata(3)), consumer.groupMetadata());

      backup("").requireSuccess();
    }

    start(1, Map.of());
    restore("").requireSuccess();
    assertThat(cluster.committed("app", "t")).isEqualTo(new OffsetAndMetadata(1, "note"));
    assertThat(cluster.committed("gone", "t")).isNull();
    assertThat(cluster.committed("__tidemark-link-east", "t")).isNull();
  }

  @Test
  void belowLevelFiveABackupSaysThatItIsNotOneInstantAndWaitsForTransactions() throws Exception {
    fill("t", List.of("plain"));
    cluster.commit("app", "t", 1);
    var downgrade = new FeatureUpdate((short) 4, FeatureUpdate.UpgradeType.SAFE_DOWNGRADE);
    cluster
        .admin
        .updateFeatures(Map.of("tidemark.version", downgrade), new UpdateFeaturesOptions())
        .all()
        .get();
    Await.until(
        "the level",
        () ->
            backup("")
                .requireSuccess()
                .err()
                .contains("not one instant, because a cut needs level 5"));
    try (var producer = cluster.producer(Map.of("transactional.id", "id"))) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("t", "open")).get();

      assertThat(backup("--timeout 1s").requireSuccess().err()).contains("open in t-0");
    }

    start(1, Map.of());
    assertThat(restore("").requireSuccess().err()).contains("not one instant");
    assertThat(cluster.read("t")).singleElement().asString().endsWith("plain");
    assertThat(cluster.committed("app", "t").offset()).isOne();
  }

  @Test
  void aBackupDuringAWholeRestoreIsIncompleteButAnAbandonedCopySpoilsNone() throws Exception {
    cluster.create("copy", 1, Map.of("tidemark.restore", "generation-1.topic"));
    backup("").requireSuccess();

    cluster.create("orders", 1, Map.of("tidemark.restore", "generation-1.cluster"));

    CommandUnderTest second = backup("");
    assertThat(second.exitCode()).isEqualTo(ExitCodes.FAILURE);
    assertThat(second.err()).contains("only an earlier copy, or none, of orders;");
  }

  @Test
  void aTopicThatIsCreatedDuringTheCopyIsSavedAndNoRestoreIdMakesATopicDeleted() throws Exception {
    fill("bulk", LARGE);
    fill("unlocked", List.of("a"));
    fill("locked", List.of("a"));
    cluster.run("config set --topic unlocked tidemark.restore=");
    var running = background.submit(() -> backup("--rate 1MB"));
    Await.until("the first batches", () -> !files(".log").isEmpty());
    fill("late", List.of("b"));
    running.get().requireSuccess();
    assertThat(restored("late")).containsExactly("b");
    assertThat(restored("unlocked")).containsExactly("a");

    cluster.run("config set --topic locked tidemark.restore=by-hand");

    Await.until("the lock", () -> cluster.describe("locked").configs().containsValue("by-hand"));
    CommandUnderTest second = backup("");
    assertThat(second.exitCode()).isEqualTo(ExitCodes.FAILURE);
    assertThat(second.err()).contains("only an earlier copy, or none, of locked");
    assertThat(second.out()).doesNotContain("was deleted");
  }
}
