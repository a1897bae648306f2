package dev.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.AuthorizationException;
import org.junit.jupiter.api.Test;

@Tidemark(brokers = 3, topics = "orders", users = "alice")
class SecureIT {
  @Test
  void injectedClientsWorkThroughAFailover(
      TidemarkCluster cluster, Producer<String, String> producer, Consumer<String, String> consumer)
      throws Exception {
    producer.send(new ProducerRecord<>("orders", "before")).get();
    int leader = cluster.state("orders", 0).leader();
    cluster.kill(leader);
    cluster.await("orders", 0, state -> state.leader() > 0 && state.leader() != leader);
    cluster.start(leader);
    producer.send(new ProducerRecord<>("orders", "after")).get();
    consumer.subscribe(List.of("orders"));

    assertThat(TidemarkClients.getRecords(consumer, 2))
        .extracting(ConsumerRecord::value)
        .containsExactly("before", "after");
    assertThat(cluster.activeController()).isEqualTo(101);
  }

  @Test
  void aUserWithoutAclsIsDenied(TidemarkCluster cluster) {
    Map<String, Object> config = TidemarkClients.producerProps(cluster);
    config.putAll(cluster.clientProps("alice"));

    try (Producer<String, String> alice = new KafkaProducer<>(config)) {
      assertThatThrownBy(() -> alice.send(new ProducerRecord<>("orders", "tea")).get())
          .hasRootCauseInstanceOf(AuthorizationException.class);
    }
    assertThatThrownBy(() -> cluster.clientProps("bob")).hasMessageContaining("[admin, alice]");
  }
}
