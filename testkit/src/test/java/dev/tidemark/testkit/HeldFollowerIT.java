package dev.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

@Tidemark(brokers = 3, topics = "orders")
class HeldFollowerIT {
  @Test
  void acksAllWaitsForAHeldFollowerUntilItIsReleased(
      TidemarkCluster cluster, Producer<String, String> producer) throws Exception {
    PartitionState before = cluster.await("orders", 0, PartitionState::isWhole);
    int held = before.followers().get(0);
    int other = before.followers().get(1);
    cluster.hold(held);
    Future<RecordMetadata> sent = producer.send(new ProducerRecord<>("orders", "hello"));
    PartitionState waiting =
        cluster.await("orders", 0, state -> state.replica(other).logEndOffset() == 1);
    assertThat(waiting.replica(held).logEndOffset()).isEqualTo(0);
    assertThat(waiting.replica(waiting.leader()).highWatermark()).isEqualTo(0);
    assertThat(waiting.inSync()).contains(held);
    assertThat(sent).isNotDone();
    cluster.release(held);
    assertThat(sent.get().offset()).isEqualTo(0);
    assertThat(cluster.state("orders", 0).replica(held).logEndOffset()).isEqualTo(1);
  }

  @Test
  void aHeldFollowerAppliesResponsesStepByStep(
      TidemarkCluster cluster, Producer<String, String> producer) throws Exception {
    cluster.createTopic("steps", 1, 3, Map.of());
    int held = cluster.state("steps", 0).followers().get(0);
    cluster.hold(held);
    Future<RecordMetadata> sent = producer.send(new ProducerRecord<>("steps", "hello"));
    while (cluster.state("steps", 0).replica(held).logEndOffset() == 0) {
      cluster.step(held);
    }
    assertThat(sent.get().offset())
        .isEqualTo(0); // its next fetch has reported the offset to the leader
    assertThat(cluster.state("steps", 0).replica(held)).isEqualTo(new ReplicaState(held, 1, 0));
    cluster.release(held);
    cluster.await("steps", 0, PartitionState::isReplicated);
  }

  @Test
  void aStepAppliesAllPartitionsOfAResponse() throws Exception {
    int partitions = 600;
    try (TidemarkCluster pair = TidemarkCluster.builder().brokers(2).start();
        var producer =
            new KafkaProducer<>(
                Map.of("bootstrap.servers", pair.bootstrapServers(), "acks", "1"),
                new StringSerializer(),
                new StringSerializer())) {
      pair.createTopic("wide", partitions, 2, Map.of());
      int last = partitions - 1;
      int held = pair.state("wide", last).followers().get(0);
      producer.send(new ProducerRecord<>("wide", last, "k", "first")).get();
      pair.await("wide", last, state -> state.replica(held).highWatermark() == 1);
      pair.hold(held);
      for (int i = 0; i < last; i++) {
        var _ = producer.send(new ProducerRecord<>("wide", i, "k", "v"));
      }
      producer.flush();
      producer.send(new ProducerRecord<>("wide", last, "k", "second")).get();

      pair.step(held); // the response that was sent before most of the writes
      pair.step(held);

      assertThat(pair.state("wide", last).replica(held).logEndOffset()).isEqualTo(2);
    }
  }
}
