package dev.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

/** Runs with clients of several versions on the class path. */
class ClientsIT {
  private static final long TIMEOUT_NS = 20_000_000_000L;

  @Test
  void aGroupReadsWhatAProducerWroteCompressed() throws Exception {
    try (TidemarkCluster cluster =
        TidemarkCluster.builder().brokers(3).topic("greetings", 2).start()) {
      String servers = cluster.bootstrapServers();
      try (KafkaProducer<String, String> producer =
          new KafkaProducer<>(
              Map.of("bootstrap.servers", servers, "acks", "all", "compression.type", "gzip"),
              new StringSerializer(),
              new StringSerializer())) {
        producer.send(new ProducerRecord<>("greetings", "hello, tide")).get();
      }
      assertThat(readOne(servers)).containsExactly("hello, tide");
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", servers))) {
        assertThat(admin.describeCluster().nodes().get()).hasSize(3);
      }
    }
  }

  @Test
  void theEngineIsNotOnTheTestsClassPath() {
    assertThatThrownBy(() -> Class.forName("dev.tidemark.server.node.BrokerProcess"))
        .isInstanceOf(ClassNotFoundException.class);
    assertThatThrownBy(() -> Class.forName("io.netty.channel.epoll.Epoll"))
        .isInstanceOf(ClassNotFoundException.class);
  }

  private static List<String> readOne(String servers) {
    List<String> read = new ArrayList<>();
    Map<String, Object> config =
        Map.of(
            "bootstrap.servers", servers, "group.id", "readers", "auto.offset.reset", "earliest");
    try (KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of("greetings"));
      long giveUpNs = System.nanoTime() + TIMEOUT_NS;
      while (read.isEmpty() && System.nanoTime() - giveUpNs < 0) {
        consumer.poll(Duration.ofMillis(100)).forEach(record -> read.add(record.value()));
      }
    }
    return read;
  }
}
