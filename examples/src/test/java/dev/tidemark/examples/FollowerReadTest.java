package dev.tidemark.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.testkit.Tidemark;
import dev.tidemark.testkit.TidemarkCluster;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** A consumer reads from the replica in its own rack, and that one lags. */
@Tidemark(
    brokers = 3,
    topics = "orders",
    racks = {"r1", "r2", "r3"},
    settings = "replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector")
class FollowerReadTest {
  @Test
  void aLaggingFollowerShowsThePast(TidemarkCluster cluster) throws Exception {
    int follower = cluster.state("orders", 0).followers().get(0);
    try (var producer = Clients.producer(cluster.bootstrapServers(), "acks", "all");
        var near = Clients.consumer(cluster.bootstrapServers(), "client.rack", "r" + follower)) {
      near.assign(List.of(new TopicPartition("orders", 0)));
      producer.send(new ProducerRecord<>("orders", "old")).get();
      assertEquals(List.of("old"), Clients.read(near, 1));
      cluster.hold(follower, "orders", 0);
      var sent = producer.send(new ProducerRecord<>("orders", "new"));
      cluster.step(follower, "orders", 0); // it has the record, and hears of no commit
      assertEquals(1, sent.get().offset());
      assertEquals(0, near.poll(Duration.ofMillis(500)).count());
      cluster.release(follower);
      assertEquals(List.of("new"), Clients.read(near, 1));
    }
  }
}
