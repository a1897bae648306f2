package dev.tidemark.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.testkit.Fault;
import dev.tidemark.testkit.Tidemark;
import dev.tidemark.testkit.TidemarkCluster;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What becomes of an open transaction when something goes wrong. */
@Tidemark(brokers = 3, topics = "orders", reset = Tidemark.Reset.EACH_TEST)
class TransactionTest {
  private KafkaProducer<String, String> producer;

  @BeforeEach
  void beginATransaction(TidemarkCluster cluster) throws Exception {
    producer =
        Clients.producer(
            cluster.bootstrapServers(), "transactional.id", "shop", "client.id", "shop-1");
    producer.initTransactions();
    producer.beginTransaction();
    producer.send(new ProducerRecord<>("orders", "book")).get();
  }

  @AfterEach
  void closeTheProducer() {
    producer.close(Duration.ZERO);
  }

  @Test
  void aCommitSurvivesItsCoordinator(TidemarkCluster cluster) {
    try (Fault held = cluster.transactions().holdMarkers()) {
      producer.commitTransaction(); // returns once the decision is replicated
      held.await(1);
      cluster.kill(cluster.transactions().coordinator("shop"));
      assertEquals(
          "PrepareCommit", cluster.transactions().state("shop")); // at the next coordinator
      assertEquals(List.of(), cluster.committedRecords("orders", 0));
    }

    try (var consumer =
        Clients.consumer(cluster.bootstrapServers(), "isolation.level", "read_committed")) {
      consumer.assign(List.of(new TopicPartition("orders", 0)));
      assertEquals(List.of("book"), Clients.read(consumer, 1));
    }
  }

  @Test
  void aFencedProducerCannotCommit(TidemarkCluster cluster) {
    cluster.fenceProducer("shop-1");

    assertThrows(ProducerFencedException.class, producer::commitTransaction);
    assertEquals(List.of(), cluster.committedRecords("orders", 0));
  }

  @Test
  void aTransactionThatTakesTooLongIsAborted(TidemarkCluster cluster) {
    cluster.time().advance(Duration.ofMinutes(2)); // transaction.timeout.ms is one minute
    cluster.transactions().await("shop", "CompleteAbort");

    assertThrows(KafkaException.class, producer::commitTransaction);
    assertEquals(List.of(), cluster.committedRecords("orders", 0));
  }
}
