package dev.tidemark.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.testkit.Bootstrap;
import dev.tidemark.testkit.Commit;
import dev.tidemark.testkit.StoredRecord;
import dev.tidemark.testkit.Tidemark;
import dev.tidemark.testkit.TidemarkCluster;
import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** A majority topic acknowledges without a stalled follower, and the record survives a failover. */
@Tidemark(brokers = 3)
class QuorumCommitTest {
  @Test
  void aStalledFollowerDelaysNoWriteAndIsNotElected(
      TidemarkCluster cluster, @Bootstrap String servers) throws Exception {
    cluster.createTopic("orders", 1, 3, Commit.majority(3));
    var before = cluster.state("orders", 0);
    int stalled = before.followers().get(0);
    int healthy = before.followers().get(1);
    try (var producer = Clients.producer(servers, "acks", "all")) {
      cluster.hold(stalled);
      producer.send(new ProducerRecord<>("orders", "first")).get();
      assertEquals(3, cluster.state("orders", 0).inSync().size());
      assertEquals(List.of(), cluster.records("orders", 0, stalled));

      cluster.kill(before.leader());
      assertEquals(healthy, cluster.awaitLeader("orders", 0));
      cluster.release(stalled);
      producer.send(new ProducerRecord<>("orders", "second")).get();
    }

    // The new leader's epoch marker has offset 1. Consumers skip it.
    assertEquals(
        List.of(0L, 2L),
        cluster.records("orders", 0, healthy).stream().map(StoredRecord::offset).toList());
    try (var consumer = Clients.consumer(servers)) {
      consumer.assign(List.of(new TopicPartition("orders", 0)));
      assertEquals(List.of("first", "second"), Clients.read(consumer, 2));
    }
  }
}
