package dev.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

@Tidemark(brokers = 3, topics = "orders", reset = Tidemark.Reset.EACH_TEST)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ResetIT {
  private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

  @Test
  @Order(1)
  void aTestBreaksTheCluster(TidemarkCluster cluster, @Bootstrap String servers) throws Exception {
    leaveALostTail(cluster, servers);
    cluster.createTopic("another", 2, 3, Map.of());
    try (Consumer<String, String> consumer = member(servers)) {
      consumer.assign(List.of(ORDERS));
      consumer.commitSync(Map.of(ORDERS, new OffsetAndMetadata(1)));
    }
    cluster.hold(1);
    cluster.kill(2);
  }

  @Test
  @Order(2)
  void theNextTestGetsACleanCluster(
      TidemarkCluster cluster, @Bootstrap String servers, Admin admin, Producer<String, String> any)
      throws Exception {
    assertThat(admin.listTopics().names().get()).isEqualTo(Set.of("orders"));
    assertThat(cluster.lostTails()).isEmpty();
    any.send(new ProducerRecord<>("orders", "first")).get();
    PartitionState state =
        cluster.await(
            "orders", 0, now -> now.replicas().stream().allMatch(r -> r.logEndOffset() == 1));
    assertThat(state.isWhole()).isTrue();
    try (Consumer<String, String> consumer = member(servers)) {
      assertThat(consumer.committed(Set.of(ORDERS)).get(ORDERS)).isNull();
    }
  }

  @Test
  void aResetSucceedsWhileAClientKeepsAskingForItsTopic(TidemarkCluster cluster) throws Exception {
    Map<String, Object> configs = TidemarkClients.consumerProps(cluster, "shop");
    configs.put("metadata.max.age.ms", 1);
    configs.put("retry.backoff.ms", 1);
    configs.put("fetch.max.wait.ms", 1);
    AtomicBoolean isDone = new AtomicBoolean();
    CompletableFuture<Void> polling =
        CompletableFuture.runAsync(() -> {
          try (Consumer<String, String> consumer = new KafkaConsumer<>(configs)) {
            consumer.assign(List.of(ORDERS));
            while (!isDone.get()) {
              consumer.poll(Duration.ofMillis(10));
            }
          }
        });
    try {
      for (int i = 0; i < 10; i++) {
        cluster.reset();
        assertThat(cluster.state("orders", 0).replicas()).hasSize(3);
      }
    } finally {
      isDone.set(true);
      polling.get();
    }
  }

  @Test
  void aResetUndoesAdvancedTime(TidemarkCluster cluster) throws Exception {
    cluster.time().advance(Duration.ofDays(8));
    cluster.reset();
    try (var producer = Clients.producer(cluster, Map.of())) {
      producer.send(new ProducerRecord<>("orders", "fresh")).get();
    }
    int leader = cluster.awaitLeader("orders", 0);

    cluster.time().advance(Duration.ofMinutes(10));
    assertThat(cluster.records("orders", 0, leader)).hasSize(1);
    cluster.time().advance(Duration.ofDays(8));
    assertThat(cluster.records("orders", 0, leader)).isEmpty();
  }

  private static void leaveALostTail(TidemarkCluster cluster, String servers) throws Exception {
    int leader = cluster.awaitLeader("orders", 0);
    List<Integer> followers = cluster.state("orders", 0).followers();
    followers.forEach(cluster::hold);
    try (var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", servers, "acks", "1"),
            new StringSerializer(),
            new StringSerializer())) {
      producer.send(new ProducerRecord<>("orders", "lost")).get();
    }
    cluster.kill(leader);
    cluster.awaitLeader("orders", 0);
    cluster.start(leader);
    assertThat(cluster.awaitLostTail("orders", 0).records()).isEqualTo(1);
    followers.forEach(cluster::release);
  }

  private static Consumer<String, String> member(String servers) {
    return new KafkaConsumer<>(
        Map.of("bootstrap.servers", servers, "group.id", "readers", "enable.auto.commit", "false"),
        new StringDeserializer(),
        new StringDeserializer());
  }
}
