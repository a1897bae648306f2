package dev.tidemark.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.testkit.Tidemark;
import dev.tidemark.testkit.TidemarkCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** Where a topic prefers service to safety, records can vanish that a consumer has read. */
@Tidemark(brokers = 3, settings = "replica.lag.time.max.ms=1000")
class TruncationTest {
  @Test
  void aConsumerIsToldThatTheLogNowEndsBeforeItsPosition(TidemarkCluster cluster) throws Exception {
    var serviceFirst = Map.of("min.insync.replicas", "1", "unclean.leader.election.enable", "true");
    cluster.createTopic("orders", 1, 3, serviceFirst);
    try (var producer = Clients.producer(cluster.bootstrapServers(), "acks", "1");
        var consumer = Clients.consumer(cluster.bootstrapServers(), "auto.offset.reset", "none")) {
      int leader = cluster.awaitLeader("orders", 0);
      cluster.state("orders", 0).followers().forEach(cluster::hold);
      producer.send(new ProducerRecord<>("orders", "seen")).get();
      consumer.assign(List.of(new TopicPartition("orders", 0)));
      consumer.seek(new TopicPartition("orders", 0), 0);
      assertEquals(List.of("seen"), Clients.read(consumer, 1)); // once the leader is alone in sync

      cluster.kill(leader); // and one that never had the record takes over
      assertThrows(LogTruncationException.class, () -> consumer.poll(Duration.ofSeconds(30)));
    }
  }
}
