package dev.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AppliedFileIT {
  @Test
  @Tidemark(apply = "shop.yaml")
  void theTopicsFitOneBrokerAndReturnAfterAReset(
      TidemarkCluster cluster, Producer<String, String> producer) throws Exception {
    producer.send(new ProducerRecord<>("orders", 1, "key", "tea")).get();

    cluster.reset();

    assertThat(cluster.state("orders", 1).inSync()).containsExactly(1);
    assertThat(cluster.state("orders", 1).replicas().get(0).logEndOffset()).isZero();
  }

  @Test
  @Tidemark(apply = "shop.yaml", secure = true)
  void aSecureClusterHasTheUsersAndTheirAcls(TidemarkCluster cluster) throws Exception {
    Map<String, Object> config = TidemarkClients.producerProps(cluster);
    config.putAll(cluster.clientProps("shop"));

    try (Producer<String, String> shop = new KafkaProducer<>(config)) {
      assertThat(shop.send(new ProducerRecord<>("orders", "tea")).get().offset()).isZero();
      assertThatThrownBy(() -> shop.send(new ProducerRecord<>("other", "tea")).get())
          .hasRootCauseInstanceOf(TopicAuthorizationException.class);
    }
  }

  @Test
  void aMistakeInTheFileFailsTheStart(@TempDir Path directory) throws Exception {
    Path file =
        Files.writeString(
            directory.resolve("bad.yaml"), "topics: {a: {configs: {retention.ms: 7d}}}");

    assertThatThrownBy(() -> TidemarkCluster.builder().apply(file).start())
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContainingAll("bad.yaml", "topic a", "7d");
  }
}
