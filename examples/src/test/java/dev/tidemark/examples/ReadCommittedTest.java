package dev.tidemark.examples;

import static dev.tidemark.client.Consistency.bounded;
import static dev.tidemark.client.Consistency.eventual;
import static dev.tidemark.client.Consistency.linearizable;
import static dev.tidemark.client.Consistency.session;
import static dev.tidemark.client.TidemarkClient.EARLIEST;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.client.Consistency;
import dev.tidemark.client.PositionException;
import dev.tidemark.client.ReadResult;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.Token;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

/** The client library on topics that transactional producers write to. */
class ReadCommittedTest extends ClientExample {
  private KafkaProducer<String, String> transactionalProducer() {
    var producer =
        new KafkaProducer<>(
            Clients.config(cluster.bootstrapServers(), "transactional.id", "shop"),
            new StringSerializer(),
            new StringSerializer());
    producer.initTransactions();
    return producer;
  }

  private static void begin(KafkaProducer<String, String> producer, String topic, String value)
      throws Exception {
    producer.beginTransaction();
    producer.send(new ProducerRecord<>(topic, "ada", value)).get();
  }

  private static List<Consistency> levels(Token token) {
    return List.of(session(token), linearizable(), bounded(Duration.ofMinutes(1)), eventual());
  }

  @Test
  void everyLevelOmitsAbortedAndOpenTransactionsOnEveryReplica() throws Exception {
    try (var producer = transactionalProducer()) {
      begin(producer, "orders", "committed");
      producer.commitTransaction();
      begin(producer, "orders", "aborted");
      producer.abortTransaction();
      Token token = connect().write(order("plain"));
      begin(producer, "orders", "open");

      for (String rack : List.of("r1", "r2", "r3")) {
        TidemarkClient client =
            connect(
                "isolation.level",
                "read_committed",
                "client.rack",
                rack,
                "tidemark.read.wait.ms",
                "20000");
        for (Consistency level : levels(token)) {
          ReadResult result = client.read(ORDERS, EARLIEST, level);
          assertThat(values(result))
              .as("%s in %s", level, rack)
              .containsExactly("committed", "plain");
          assertThat(result.hasMore()).isFalse();
          assertThat(result.redirected()).isFalse();
        }
      }
      assertThat(values(connect().read(ORDERS, EARLIEST, linearizable()))).hasSize(4);
      producer.abortTransaction();
    }
  }

  @Test
  void aTokenBehindAnOpenTransactionIsPendingAndNotLostAfterAFailover() throws Exception {
    TidemarkClient client = connect("isolation.level", "read_committed");
    try (var producer = transactionalProducer()) {
      begin(producer, "orders", "first");
      Token token = client.write(order("second"));
      failOver();
      assertThat(values(client.read(ORDERS, EARLIEST, linearizable()))).isEmpty();

      PositionException pending =
          rejection(
              connect("isolation.level", "read_committed", "default.api.timeout.ms", "4000"),
              token);
      assertThat(pending).hasMessageContainingAll("POSITION_PENDING", "open transaction");
      assertThat(values(client.read(ORDERS, EARLIEST, session(pending.currentToken())))).isEmpty();

      producer.commitTransaction();
      assertThat(values(client.read(ORDERS, EARLIEST, session(token))))
          .containsExactly("first", "second");
    }
  }

  @Test
  void aViewAppliesOnlyCommittedValuesAndTombstones() throws Exception {
    cluster.createTopic("cities", 1, 3, Map.of("cleanup.policy", "compact"));
    var cities = connect("isolation.level", "read_committed").keyValue("cities");
    Token token = cities.put("ada", "London");
    try (var producer = transactionalProducer()) {
      begin(producer, "cities", null);
      producer.abortTransaction();
      begin(producer, "cities", "Turin");
      for (Consistency level : levels(token)) {
        assertThat(cities.get("ada", level).value()).as("%s", level).contains("London");
      }
      producer.commitTransaction();
      for (Consistency level : levels(cities.put("kurt", "Vienna"))) {
        assertThat(cities.get("ada", level).value()).as("%s", level).contains("Turin");
      }
    }
  }
}
