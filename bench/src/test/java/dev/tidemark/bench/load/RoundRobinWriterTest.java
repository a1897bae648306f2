package dev.tidemark.bench.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Collections;
import org.apache.kafka.clients.producer.MockProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Test;

class RoundRobinWriterTest {
  private static final Topic TOPIC = new Topic("t", Collections.nCopies(3, new Endpoint(0, null)));

  private static MockProducer<byte[], byte[]> producer(boolean acknowledges) {
    var bytes = new ByteArraySerializer();
    return new MockProducer<>(acknowledges, null, bytes, bytes);
  }

  @Test
  void recordsGoToThePartitionsInTurn() throws Exception {
    var producer = producer(true);
    try (var writer = new RoundRobinWriter(() -> producer, TOPIC)) {
      assertThat(writer.pace(40, 0.125)).hasSize(5);
      assertThat(producer.history()).map(ProducerRecord::partition).containsExactly(0, 1, 2, 0, 1);
      assertThat(writer.acknowledged()).isEqualTo(5);
    }
  }

  @Test
  void aBacklogIsDroppedAndCountsAsLate() throws Exception {
    var producer = producer(false);
    try (var writer = new RoundRobinWriter(() -> producer, TOPIC)) {
      double[] latenciesMs = writer.pace(16, 0.125);

      assertThat(latenciesMs[1]).isGreaterThan(1_000).isLessThan(latenciesMs[0]);
      assertThat(writer.acknowledged()).isZero();
      assertThat(writer.droppedBacklog()).isTrue();
      assertThat(producer.closed()).isTrue();
    }
  }

  @Test
  void aFailedSendFailsTheRound() {
    var producer = producer(true);
    producer.sendException = new KafkaException("broken");
    try (var writer = new RoundRobinWriter(() -> producer, TOPIC)) {
      assertThatThrownBy(() -> writer.pace(8, 0.125)).hasMessageContaining("broken");
    }
  }
}
