package dev.tidemark.testkit;

import static dev.tidemark.testkit.TidemarkAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.IntegerSerializer;
import org.junit.jupiter.api.Test;

/** Runs with each version of the clients, whose requests differ. */
// The topic does not sync, so that a power loss gives the history something to find.
@Tidemark(
    topics = "orders",
    topicConfigs = "flush.messages=1000000",
    reset = Tidemark.Reset.EACH_TEST)
class HistoryIT {
  @Test
  void eachRecordOfABatchIsListedForEachResponse(TidemarkCluster cluster) {
    History history = cluster.recordHistory();
    cluster.requests("PRODUCE").refuseNext(1, "NOT_ENOUGH_REPLICAS");
    try (var producer =
        Clients.producer(
            cluster,
            Map.of(
                "client.id",
                "shop",
                "acks",
                "all",
                "linger.ms",
                60_000,
                "compression.type",
                "gzip"))) {
      var unused = producer.send(new ProducerRecord<>("orders", "key", "same"));
      unused = producer.send(new ProducerRecord<>("orders", "key", "same"));
      producer.flush();
      history.close();
      unused = producer.send(new ProducerRecord<>("orders", "afterwards"));
    }
    Write refused = write(-1, "NOT_ENOUGH_REPLICAS");
    assertThat(history.writes())
        .containsExactly(refused, refused, write(0, "NONE"), write(1, "NONE"));
    assertThat(history).hasEachAcknowledgedOnce();
    assertThat(cluster.records("orders", 0, 1))
        .extracting(StoredRecord::batchOffset)
        .containsExactly(0L, 0L, 2L);
  }

  private static Write write(long offset, String error) {
    return new Write("shop", 1, -1, "orders", 0, offset, error, "key", "same");
  }

  @Test
  void aRetryWithoutIdempotenceIsDetected(TidemarkCluster cluster) throws Exception {
    History history = cluster.recordHistory();
    cluster.requests("PRODUCE").dropNextAnswers(1);
    send(cluster, "twice");
    send(cluster, "once");
    assertThat(history.repeated()).extracting(Write::value).containsExactly("twice");
    assertThatThrownBy(assertThat(history)::hasEachAcknowledgedOnce)
        .hasMessageContaining("gone are [], repeated are [Write");
  }

  @Test
  void aLostWriteIsDetectedAlthoughAnotherHasItsOffset(TidemarkCluster cluster) throws Exception {
    History history = cluster.recordHistory();
    send(cluster, "lost");
    cluster.losePower(1);
    cluster.start(1);
    send(cluster, "kept");
    assertThat(history.acknowledged()).extracting(Write::offset).containsExactly(0L, 0L);
    assertThat(history.gone()).extracting(Write::value).containsExactly("lost");
    assertThatThrownBy(assertThat(history)::hasEachAcknowledgedOnce)
        .hasMessageContaining("gone are [Write");
  }

  @Test
  void aResetEndsAHistoryAndAnEmptyOneProvesNothing(TidemarkCluster cluster) throws Exception {
    History history = cluster.recordHistory();
    cluster.reset();
    send(cluster, "of the next test");
    assertThatThrownBy(assertThat(history)::hasEachAcknowledgedOnce)
        .hasMessageContaining("no write was acknowledged");
  }

  private static void send(TidemarkCluster cluster, String value) throws Exception {
    try (var producer = Clients.producer(cluster, Map.of("enable.idempotence", false))) {
      producer.send(new ProducerRecord<>("orders", value)).get();
    }
  }

  @Test
  void aLostBinaryValueIsDistinguishedFromOneThatDecodesAlike(TidemarkCluster cluster)
      throws Exception {
    History history = cluster.recordHistory();
    sendNumber(cluster, 200);
    cluster.losePower(1);
    cluster.start(1);
    sendNumber(cluster, 201);

    assertThat(history.gone()).hasSize(1);
    assertThat(history.contentOf(history.gone().get(0)).value()).containsExactly(0, 0, 0, 200);
    assertThat(cluster.contents("orders", 0, 1))
        .isEqualTo(
            Map.of(
                0L,
                new RecordContent(
                    null,
                    new byte[] {0, 0, 0, (byte) 201},
                    List.of(new RecordContent.Header("trace", new byte[] {-1})))));
  }

  @Test
  void binaryValuesThatDecodeAlikeAreNotDuplicates(TidemarkCluster cluster) throws Exception {
    sendNumber(cluster, 200);
    History history = cluster.recordHistory();
    sendNumber(cluster, 201);

    assertThat(history).hasEachAcknowledgedOnce();
  }

  @Test
  void anEmptyListOfValuesFailsOnATopicWithRecords(TidemarkCluster cluster) throws Exception {
    sendNumber(cluster, 1);
    cluster.await("orders", 0, PartitionState::isCommitted);

    assertThatThrownBy(() -> assertThat(cluster).hasEachOnce("orders", List.of()))
        .hasMessageContaining("no values");
  }

  private static void sendNumber(TidemarkCluster cluster, int value) throws Exception {
    try (var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", cluster.bootstrapServers()),
            new IntegerSerializer(),
            new IntegerSerializer())) {
      var record = new ProducerRecord<Integer, Integer>("orders", value);
      record.headers().add("trace", new byte[] {-1});
      producer.send(record).get();
    }
  }
}
