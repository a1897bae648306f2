package dev.tidemark.testkit;

import static dev.tidemark.testkit.TidemarkAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Runs with kafka-clients 3; the examples cover version 4, which bumps epochs (KIP-890). */
@Tidemark(brokers = 3, topics = "orders", reset = Tidemark.Reset.EACH_TEST)
class TransactionsIT {
  private final TidemarkCluster cluster;
  private final Transactions transactions;
  private final List<Producer<String, String>> producers = new ArrayList<>();

  TransactionsIT(TidemarkCluster cluster) {
    this.cluster = cluster;
    this.transactions = cluster.transactions();
  }

  @AfterEach
  void closeProducers() {
    producers.forEach(producer -> producer.close(Duration.ZERO));
  }

  private Producer<String, String> producer(String transactionalId, String clientId) {
    var producer =
        Clients.producer(
            cluster,
            Map.of(
                "transactional.id",
                transactionalId,
                "client.id",
                clientId,
                "retry.backoff.ms",
                10));
    producers.add(producer);
    producer.initTransactions();
    return producer;
  }

  private static void begin(Producer<String, String> producer, String value) throws Exception {
    producer.beginTransaction();
    producer.send(new ProducerRecord<>("orders", value)).get();
  }

  private List<String> committed() {
    return cluster.committedRecords("orders", 0).stream().map(StoredRecord::value).toList();
  }

  @Test
  void readersSkipMarkersAndOnlyCommittedRecordsCount() throws Exception {
    var producer = producer("shop", "shop");
    begin(producer, "book"); // an aborted copy with no acknowledgment in the history
    producer.abortTransaction();
    History history = cluster.recordHistory();
    begin(producer, "pen");
    producer.abortTransaction();
    begin(producer, "book");
    producer.commitTransaction();
    begin(producer, "open");

    assertThat(cluster.records("orders", 0, cluster.awaitLeader("orders", 0)))
        .extracting(StoredRecord::offset)
        .containsExactly(0L, 2L, 4L, 6L);
    assertThat(committed()).containsExactly("book");
    assertThat(cluster).hasEachOnce("orders", List.of("book"));
    assertThat(history.aborted()).extracting(Write::value).containsExactly("pen");
    assertThat(history).hasEachAcknowledgedOnce();
  }

  @Test
  void aFencedProducerStaysFencedAfterTheFaultAndItsSuccessorIsLeftAlone() throws Exception {
    var zombie = producer("shop", "zombie");
    begin(zombie, "late");
    cluster.fenceProducer("zombie").close();
    assertThatThrownBy(zombie::commitTransaction).isInstanceOf(ProducerFencedException.class);

    var successor = producer("shop", "successor");
    begin(successor, "new");
    cluster.fenceProducer("zombie").close();
    successor.commitTransaction();
    assertThat(committed()).containsExactly("new");
  }

  @Test
  void theNextCoordinatorFinishesAHeldCommitWithItsOffsets() throws Exception {
    var producer = producer("shop", "shop");
    begin(producer, "book");
    try (var consumer = Clients.consumer(cluster, Map.of("group.id", "readers"))) {
      producer.sendOffsetsToTransaction(
          Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(7)),
          consumer.groupMetadata());
    }
    Fault held = transactions.holdMarkers();
    producer.commitTransaction();
    int killed = transactions.coordinator("shop");
    cluster.kill(killed);

    assertThat(transactions.coordinator("shop")).isNotEqualTo(killed);
    assertThat(transactions.state("shop")).isEqualTo("PrepareCommit");
    assertThat(committed()).isEmpty();
    assertThat(cluster.group("readers").committedOffset("orders", 0)).isEqualTo(-1);
    held.close();
    assertThat(held.times()).isEqualTo(1);
    assertThat(committed()).containsExactly("book");
    assertThat(cluster.group("readers").committedOffset("orders", 0)).isEqualTo(7);
  }

  @Test
  void resetForgetsOpenAndHeldTransactions() throws Exception {
    begin(producer("open", "open"), "open");
    var decided = producer("held", "held");
    begin(decided, "held");
    Fault held = transactions.holdMarkers();
    decided.commitTransaction();

    cluster.reset();

    assertThat(held.times()).isEqualTo(1);
    assertThat(transactions.state("open")).isEqualTo("Dead");
    assertThat(transactions.state("held")).isEqualTo("Dead");
    var next = producer("held", "next");
    begin(next, "fresh");
    next.commitTransaction();
    transactions.await("held", "CompleteCommit");
    assertThat(committed()).containsExactly("fresh");
    assertThat(cluster.state("orders", 0).replica(cluster.awaitLeader("orders", 0)).logEndOffset())
        .as("one record and its marker, none from before")
        .isEqualTo(2);
  }

  @Test
  void misuseIsReported() {
    assertThatThrownBy(() -> transactions.fence("nobody")).hasMessageContaining("initTransactions");
    assertThatThrownBy(() -> transactions.await("shop", "Committed"))
        .hasMessageContaining("CompleteCommit");
  }
}
