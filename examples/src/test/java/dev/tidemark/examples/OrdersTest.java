package dev.tidemark.examples;

import static dev.tidemark.testkit.TidemarkAssertions.assertThat;

import dev.tidemark.testkit.Tidemark;
import dev.tidemark.testkit.TidemarkCluster;
import java.util.List;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;

/** The README's example. The injected producer is idempotent and uses acks=all. */
@Tidemark(brokers = 3, topics = "orders")
class OrdersTest {
  @Test
  void ordersSurviveAFailover(TidemarkCluster cluster, Producer<String, String> producer)
      throws Exception {
    producer.send(new ProducerRecord<>("orders", "book")).get();
    cluster.kill(cluster.awaitLeader("orders", 0));
    producer.send(new ProducerRecord<>("orders", "lamp")).get();
    assertThat(cluster).hasEachOnce("orders", List.of("book", "lamp"));
  }
}
