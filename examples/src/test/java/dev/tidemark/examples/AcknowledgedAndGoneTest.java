package dev.tidemark.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.testkit.Bootstrap;
import dev.tidemark.testkit.PartitionState;
import dev.tidemark.testkit.Tidemark;
import dev.tidemark.testkit.TidemarkCluster;
import dev.tidemark.testkit.Write;
import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;

/** Which of my acknowledged writes are gone? */
@Tidemark(brokers = 3, topics = "orders")
class AcknowledgedAndGoneTest {
  @Test
  void aHistoryNamesThem(TidemarkCluster cluster, @Bootstrap String servers) throws Exception {
    var history = cluster.recordHistory();
    try (var producer = Clients.producer(servers, "acks", "1")) {
      producer.send(new ProducerRecord<>("orders", "one")).get();
      cluster.await("orders", 0, PartitionState::isReplicated).followers().forEach(cluster::hold);
      producer.send(new ProducerRecord<>("orders", "two")).get();
      producer.send(new ProducerRecord<>("orders", "three")).get();
    }
    cluster.kill(cluster.awaitLeader("orders", 0));
    cluster.heal();
    assertEquals(List.of("two", "three"), history.gone().stream().map(Write::value).toList());
  }
}
