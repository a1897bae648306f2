package dev.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.errors.NotEnoughReplicasAfterAppendException;
import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

/** The two errors of acks=all when too few replicas are in sync; see docs/develop/testing.md. */
@Tidemark(brokers = 3, topics = "orders")
class NotEnoughReplicasIT {
  @Test
  void theFirstRecordIsInTheLogAndTheSecondIsNot(
      TidemarkCluster cluster, @Bootstrap String servers) {
    Map<String, Object> config = Map.of("bootstrap.servers", servers, "acks", "all", "retries", 0);
    try (var producer =
        new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      int leader = cluster.awaitLeader("orders", 0);
      cluster.state("orders", 0).followers().forEach(cluster::hold);
      Future<RecordMetadata> first = producer.send(new ProducerRecord<>("orders", "first"));
      cluster.await("orders", 0, PartitionState::isLeaderAhead);
      // The held followers lag and leave the ISR, which falls below the min ISR of two.
      cluster.time().advanceReplicaLag(Duration.ofMinutes(1));
      assertThatThrownBy(first::get)
          .hasCauseInstanceOf(NotEnoughReplicasAfterAppendException.class);
      assertThat(cluster.state("orders", 0).replica(leader).logEndOffset()).isEqualTo(1);

      Future<RecordMetadata> second = producer.send(new ProducerRecord<>("orders", "second"));
      assertThatThrownBy(second::get).hasCauseInstanceOf(NotEnoughReplicasException.class);
      assertThat(cluster.state("orders", 0).replica(leader).logEndOffset()).isEqualTo(1);

      cluster.state("orders", 0).followers().forEach(cluster::release);
      cluster.await("orders", 0, PartitionState::isWhole);
      assertThat(cluster.state("orders", 0).replica(leader).highWatermark())
          .isEqualTo(1); // the write that failed after the append is in the log
    }
  }
}
