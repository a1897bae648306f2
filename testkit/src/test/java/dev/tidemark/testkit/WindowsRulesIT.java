package dev.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.testkit.windows.WindowsRules;
import java.nio.file.FileSystems;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Operations that rename and delete open files. The build runs this and some other tests under
 * {@link WindowsRules}.
 */
class WindowsRulesIT {
  private static TidemarkCluster cluster;
  private static Producer<String, String> producer;

  @BeforeAll
  static void start() {
    assertThat(FileSystems.getDefault().provider()).isInstanceOf(WindowsRules.class);
    cluster =
        TidemarkCluster.builder()
            .setting("log.cleaner.backoff.ms", "10")
            .setting("log.retention.check.interval.ms", "10")
            .setting("log.segment.delete.delay.ms", "0")
            .start();
    producer = Clients.producer(cluster, Map.of());
  }

  @AfterAll
  static void stop() {
    if (cluster != null) {
      producer.close();
      cluster.close();
    }
  }

  @Test
  void aTopicInUseIsDeletedAndCreatedAgain() throws Exception {
    try (Admin admin = Admin.create(cluster.clientProps())) {
      for (String value : List.of("old", "new")) {
        cluster.createTopic("again", 1, 1, Map.of());
        send("again", value);
        assertThat(values("again")).containsExactly(value);
        admin.deleteTopics(List.of("again")).all().get();
      }
    }
  }

  @Test
  void segmentsAreCompactedAndDeletedWhileAConsumerReads() throws Exception {
    for (String policy : List.of("compact", "delete")) {
      cluster.createTopic(
          policy,
          1,
          1,
          Map.of(
              "cleanup.policy",
              policy,
              "segment.ms",
              "1",
              "retention.bytes",
              "1",
              "min.cleanable.dirty.ratio",
              "0"));
      send(policy, "first");
      try (Consumer<String, String> consumer = Clients.consumer(cluster, Map.of())) {
        consumer.assign(List.of(new TopicPartition(policy, 0)));
        Clients.pollUntil(
            consumer,
            () -> {
              send(policy, "later");
              return !values(policy).contains("first");
            });
      }
    }
  }

  @Test
  void aTopicWhoseNameDiffersOnlyInCaseLeavesTheOthersRecordsAlone() throws Exception {
    cluster.createTopic("orders", 1, 1, Map.of());
    send("orders", "kept");
    try (Admin admin = Admin.create(cluster.clientProps())) {
      var other = new org.apache.kafka.clients.admin.NewTopic("Orders", 1, (short) 1);
      assertThatThrownBy(admin.createTopics(List.of(other)).all()::get)
          .hasMessageContaining("ignores case");
      admin.deleteTopics(List.of("Orders")).all().get();
    }
    cluster.stop(1);
    cluster.start(1);

    assertThat(values("orders")).containsExactly("kept");
  }

  private static void send(String topic, String value) {
    assertThat(producer.send(new ProducerRecord<>(topic, "key", value)))
        .succeedsWithin(Duration.ofMinutes(1));
  }

  private static List<String> values(String topic) {
    return cluster.records(topic, 0, 1).stream().map(StoredRecord::value).toList();
  }
}
