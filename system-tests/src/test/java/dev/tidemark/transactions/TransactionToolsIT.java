package dev.tidemark.transactions;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.process.KafkaTool;
import dev.tidemark.process.NodeCluster;
import dev.tidemark.testing.Http;
import dev.tidemark.testing.Ran;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** How open, aborted and hanging transactions appear to consumers and operators. */
@Tag("slow")
@Tag("clients")
class TransactionToolsIT {
  private static NodeCluster cluster;
  private static String http;

  @BeforeAll
  static void start() throws Exception {
    cluster =
        NodeCluster.start(
            1, "tidemark.http.listener=127.0.0.1:0\ntransaction.state.log.num.partitions=2\n");
    http = "http://" + cluster.nodes().get(0).httpAddress().orElseThrow();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static KafkaProducer<String, String> producer(String id) {
    var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", cluster.bootstrap(), "transactional.id", id),
            new StringSerializer(),
            new StringSerializer());
    producer.initTransactions();
    return producer;
  }

  /** Begins a transaction with one record, which is an hour old. */
  private static void startTransaction(
      KafkaProducer<String, String> producer, String topic, String value) throws Exception {
    producer.beginTransaction();
    producer
        .send(new ProducerRecord<>(topic, 0, System.currentTimeMillis() - 3_600_000, null, value))
        .get();
  }

  private static JsonNode read(String topic, String query) throws Exception {
    return Http.json(Http.get(http + "/v1/topics/" + topic + "/partitions/0/records?" + query));
  }

  private static CommandUnderTest tidemark(String line) {
    return cluster.command(line);
  }

  private static String kafkaTransactions(String line) throws Exception {
    String words = "--bootstrap-server " + cluster.bootstrap() + " " + line;
    // The tool never closes its admin client, so it needs its own JVM.
    return KafkaTool.run("", "TransactionsCommand", words.split(" ")).out();
  }

  @Test
  void httpAndConsumeReadEitherIsolationLevel() throws Exception {
    try (var producer = producer("reads")) {
      startTransaction(producer, "reads", "aborted");
      producer.abortTransaction();
      startTransaction(producer, "reads", "committed");
      producer.commitTransaction();
      startTransaction(producer, "reads", "open");

      assertThat(read("reads", "isolation=read_uncommitted").findValuesAsText("value"))
          .containsExactly("aborted", "committed", "open");
      JsonNode committed = read("reads", "isolation=read_committed&consistency=linearizable");
      assertThat(committed.findValuesAsText("value")).containsExactly("committed");
      assertThat(committed.get("lastStableOffset").asLong()).isEqualTo(4);
      assertThat(committed.get("highWatermark").asLong()).isEqualTo(5);
      assertThat(read("reads", "isolation=read_committed&offset=latest").get("nextOffset").asLong())
          .isEqualTo(4);
      assertThat(read("reads", "isolation=read_committed&offset=4").get("nextOffset").asLong())
          .isEqualTo(4);
      JsonNode onlyAborted = read("reads", "isolation=read_committed&max-bytes=1");
      assertThat(onlyAborted.get("records")).isEmpty();
      assertThat(onlyAborted.get("nextOffset").asLong()).isEqualTo(1);
      Ran consumed =
          cluster.run(
              "consume",
              "reads",
              "--from-beginning",
              "--isolation-level",
              "read_committed",
              "--timeout-ms",
              "2500");
      assertThat(consumed.requireSuccess().out().lines()).containsExactly("committed");
      assertThat(
              tidemark("consume reads --consistency eventual --isolation-level read_committed")
                  .out()
                  .lines())
          .containsExactly("committed");

      assertThat(tidemark("transaction list").out()).containsPattern("reads +\\d+ +Ongoing");
      assertThat(tidemark("transaction abort-hanging").out())
          .contains("There are no hanging transactions");
      producer.commitTransaction();
    }
  }

  @Test
  void transactionsThatTheirCoordinatorForgotAreFoundAndAborted() throws Exception {
    var first = producer("first");
    var second = producer("second");
    startTransaction(first, "one", "hangs");
    startTransaction(second, "two", "hangs");
    first.close(Duration.ZERO);
    second.close(Duration.ZERO);
    cluster.admin().deleteTopics(List.of("__transaction_state")).all().get();

    assertThat(tidemark("doctor").out())
        .containsPattern("hanging-transaction +one-0")
        .contains("tidemark transaction abort-hanging");
    assertThat(Http.get(http + "/metrics").body())
        .contains("kafka_server_replicamanager_partitionswithlatetransactionscount 2.0")
        .contains("kafka_cluster_partition_laststableoffsetlag{partition=\"0\",topic=\"one\"} 1.0");
    assertThat(kafkaTransactions("find-hanging --broker-id 1")).contains("one", "two");

    kafkaTransactions("abort --topic one --partition 0 --start-offset 0");
    assertThat(
            tidemark("transaction abort-hanging --dry-run --format json")
                .json()
                .findValuesAsText("topic"))
        .containsExactly("two");
    assertThat(tidemark("transaction abort-hanging").out()).containsPattern("two-0 .* aborted");

    for (String topic : List.of("one", "two")) {
      JsonNode committed = read(topic, "isolation=read_committed");
      assertThat(committed.get("records")).isEmpty();
      assertThat(committed.get("lastStableOffset").asLong()).isEqualTo(2);
    }
    assertThat(tidemark("doctor").out()).doesNotContain("hanging");
    try (var producer = producer("first")) {
      startTransaction(producer, "one", "works again");
      producer.commitTransaction();
    }
    assertThat(kafkaTransactions("list")).contains("first");
    assertThat(kafkaTransactions("describe --transactional-id first")).contains("Commit");
  }
}
