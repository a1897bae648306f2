package dev.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;

@Tidemark(brokers = 3, topics = "orders", settings = "num.partitions=4")
class TidemarkExtensionIT {
  private static final long TIMEOUT_NS = 20_000_000_000L;
  private static final List<Consumer<String, String>> EARLIER = new ArrayList<>();

  private final TidemarkCluster ofClass;

  TidemarkExtensionIT(TidemarkCluster cluster) {
    ofClass = cluster;
  }

  @Test
  void aTestGetsTheClusterOfItsClassAndClientsForIt(
      TidemarkCluster cluster,
      @Bootstrap String servers,
      Admin admin,
      Producer<String, String> producer,
      Consumer<String, String> consumer)
      throws Exception {
    assertThat(cluster).isSameAs(ofClass);
    assertThat(servers).isEqualTo(cluster.bootstrapServers());
    assertThat(admin.listTopics().names().get()).contains("orders");
    producer.send(new ProducerRecord<>("orders", "hello")).get();
    consumer.subscribe(List.of("orders"));
    List<String> read = new ArrayList<>();
    long giveUpNs = System.nanoTime() + TIMEOUT_NS;
    while (read.isEmpty() && System.nanoTime() - giveUpNs < 0) {
      consumer.poll(Duration.ofMillis(100)).forEach(record -> read.add(record.value()));
    }
    assertThat(read).containsExactly("hello");
  }

  @Test
  void configsReachTheBrokers(TidemarkCluster cluster, Producer<String, String> producer)
      throws Exception {
    producer.send(new ProducerRecord<>("made-by-the-first-record", 3, null, "hello")).get();
    assertThat(cluster.awaitLeader("made-by-the-first-record", 3)).isBetween(1, 3);
  }

  /** The class has its own client, which outlives each test. */
  @BeforeAll
  static void aClassGetsAClient(Admin admin) throws Exception {
    assertThat(admin.listTopics().names().get()).contains("orders");
  }

  @RepeatedTest(2)
  void theClientsOfATestAreClosedWithIt(Consumer<String, String> consumer) {
    EARLIER.forEach(one -> assertThatThrownBy(one::assignment).hasMessageContaining("closed"));
    EARLIER.add(consumer);
  }
}
