package dev.tidemark.testkit;

import static dev.tidemark.testkit.TidemarkClients.getRecords;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.AdminClient;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;

/** Runs with clients of several versions on the class path. */
@Tidemark(
    topics = "orders",
    partitions = 3,
    topicConfigs = "retention.ms=123456",
    reset = Tidemark.Reset.EACH_TEST)
class TidemarkClientsIT {
  @Test
  void theAnnotationSetsPartitionsAndTopicConfigs(TidemarkCluster cluster, AdminClient admin)
      throws Exception {
    assertThat(cluster.partitionCount("orders")).isEqualTo(3);
    var topic = new ConfigResource(ConfigResource.Type.TOPIC, "orders");
    var config = admin.describeConfigs(List.of(topic)).all().get().get(topic);
    assertThat(config.get("retention.ms").value()).isEqualTo("123456");
  }

  @Test
  void serdesFollowTheTypeArguments(
      KafkaProducer<Long, byte[]> producer, KafkaConsumer<Long, byte[]> consumer) throws Exception {
    producer.send(new ProducerRecord<>("orders", 7L, new byte[] {-56})).get();
    consumer.subscribe(List.of("orders"));
    var record = getRecords(consumer, 1).get(0);
    assertThat(record.key()).isEqualTo(7L);
    assertThat(record.value()).containsExactly(-56);
  }

  @Test
  void aTypeWithoutASerdeTakesOnlyNull(Producer<Duration, Object> producer) throws Exception {
    assertThat(producer.send(new ProducerRecord<>("orders", "no key")).get().offset()).isZero();
    assertThatThrownBy(() -> producer.send(new ProducerRecord<>("orders", Duration.ZERO, "key")))
        .hasMessageContaining("no serde for java.time.Duration");
  }

  @Test
  void aGroupShowsItsCoordinatorAndCommittedOffsets(TidemarkCluster cluster) throws Exception {
    ConsumerGroup group = cluster.group("readers");
    assertThat(group.coordinator()).isEqualTo(1);
    assertThat(group.committedOffset("orders", 2)).isEqualTo(-1);
    try (var producer = new KafkaProducer<String, String>(TidemarkClients.producerProps(cluster));
        var consumer =
            new KafkaConsumer<String, String>(TidemarkClients.consumerProps(cluster, "readers"))) {
      producer.send(new ProducerRecord<>("orders", 2, null, "book")).get();
      consumer.subscribe(List.of("orders"));
      assertThat(getRecords(consumer, 1).get(0).value()).isEqualTo("book");
      consumer.commitSync();
      assertThat(group.committedOffset("orders", 2)).isEqualTo(1);
      assertThatThrownBy(() -> getRecords(consumer, 1, Duration.ofMillis(20)))
          .hasMessageContainingAll("20 ms", "received 0", "orders-2");
    }
  }

  @Test
  void anInvalidConfigIsAnIllegalArgument() {
    assertThatThrownBy(TidemarkCluster.builder().setting("num.partitions", "x")::start)
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("num.partitions");
  }

  @Test
  void aMisspelledConfigIsReportedWithoutALogger() {
    PrintStream before = System.err;
    var err = new ByteArrayOutputStream();
    System.setErr(new PrintStream(err, true, UTF_8));
    try {
      TidemarkCluster.builder().setting("num.partitons", "3").start().close();
    } finally {
      System.setErr(before);
    }
    assertThat(err.toString(UTF_8))
        .contains("Tidemark: Unknown key num.partitons", "num.partitions");
  }

  @Test
  @Tidemark
  void waitsEndAfterTheClustersTimeout(TidemarkCluster cluster) {
    cluster.createTopic("empty", 1, 1, Map.of());
    cluster.timeout(Duration.ofMillis(50));
    assertThatThrownBy(() -> cluster.awaitLostTail("empty", 0)).hasMessageContaining("after 50 ms");
    assertThatThrownBy(cluster::addBroker).hasMessageContaining("cannot grow");
  }

  @Test
  void aTestsConsumerLeavesOutAbortedRecords(TidemarkCluster cluster) {
    assertThat(TidemarkClients.consumerProps(cluster, "readers"))
        .containsEntry("isolation.level", "read_committed");
  }
}
