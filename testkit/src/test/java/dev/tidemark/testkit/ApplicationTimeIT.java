package dev.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;

@Tidemark
class ApplicationTimeIT {
  private static final Duration POLL = Duration.ofMillis(100);

  @Test
  void silentMembersLeaveTheirGroupAfterTheSessionTimeout(
      TidemarkCluster cluster, @Bootstrap String servers) {
    cluster.createTopic("orders", 2, 1, Map.of());
    ConsumerGroup group = cluster.group("readers");
    assertThat(group.state().state()).isEqualTo("Dead");
    try (Consumer<String, String> consumer = consumer(servers, "one")) {
      consumer.subscribe(List.of("orders"));
      while (consumer.assignment().isEmpty()) {
        consumer.poll(POLL);
      }
      GroupState joined = group.await(state -> state.isStable(1));
      assertThat(joined.members().get(0).partitions())
          .containsExactlyInAnyOrder("orders-0", "orders-1");
      cluster.time().advance(Duration.ofMinutes(1)); // longer than session.timeout.ms
      assertThat(group.state().members()).isEmpty();

      while (group.state().members().isEmpty()) {
        consumer.poll(POLL); // it sees that it was removed, and rejoins
      }
      group.expire("one");
      assertThat(group.state().members()).isEmpty();
    }
  }

  @Test
  void recordsPastTheirRetentionAreDeleted(
      TidemarkCluster cluster, Producer<String, String> producer) throws Exception {
    cluster.createTopic("news", 1, 1, Map.of("retention.ms", "3600000"));
    cluster.time().advance(Duration.ofDays(1)); // the producer's timestamps are a day old now
    producer.send(new ProducerRecord<>("news", "old soon")).get();
    cluster.time().advance(Duration.ofMinutes(30));
    assertThat(cluster.records("news", 0, 1)).hasSize(1);
    cluster.time().advance(Duration.ofHours(1));
    assertThat(cluster.records("news", 0, 1)).isEmpty();
  }

  @Test
  @Tidemark(topics = "orders")
  void anIdleProducerExpiresAfterADay(
      TidemarkCluster cluster, Admin admin, Producer<String, String> producer) throws Exception {
    producer.send(new ProducerRecord<>("orders", "its last")).get();
    cluster.time().advance(Duration.ofHours(23));
    assertThat(producers(admin)).isEqualTo(1);
    cluster.time().advance(Duration.ofHours(2));
    assertThat(producers(admin)).isZero();
  }

  private static int producers(Admin admin) throws Exception {
    var orders = new TopicPartition("orders", 0);
    return admin
        .describeProducers(List.of(orders))
        .partitionResult(orders)
        .get()
        .activeProducers()
        .size();
  }

  private static KafkaConsumer<String, String> consumer(String servers, String clientId) {
    return new KafkaConsumer<>(
        Map.of("bootstrap.servers", servers, "group.id", "readers", "client.id", clientId),
        new StringDeserializer(),
        new StringDeserializer());
  }
}
