package dev.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

/** The first example of docs/develop/testing.md. */
@Tidemark(brokers = 3, topics = "orders")
class LostTailIT {
  @Test
  void aRecordThatOnlyTheLeaderHasAcknowledgedIsLostWithIt(
      TidemarkCluster cluster, @Bootstrap String servers) throws Exception {
    int leader = cluster.awaitLeader("orders", 0);
    try (var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", servers, "acks", "1"),
            new StringSerializer(),
            new StringSerializer())) {
      cluster.state("orders", 0).followers().forEach(cluster::hold);
      producer.send(new ProducerRecord<>("orders", "acknowledged")).get(); // by the leader only
    }
    assertThat(cluster.state("orders", 0).replica(leader))
        .isEqualTo(new ReplicaState(leader, 1, 0)); // in its log, and not committed

    cluster.kill(leader);
    assertThat(cluster.awaitLeader("orders", 0)).isNotEqualTo(leader);
    cluster.start(leader);
    assertThat(cluster.awaitLostTail("orders", 0))
        .isEqualTo(new LostTail("orders", 0, leader, 0, 1, 1, true));
  }
}
