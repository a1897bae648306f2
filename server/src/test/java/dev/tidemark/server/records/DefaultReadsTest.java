package dev.tidemark.server.records;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.server.node.FormatOptions;
import dev.tidemark.testing.Http;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads that name neither a consistency level nor an isolation level. */
class DefaultReadsTest extends HttpCluster {
  private static KafkaProducer<String, String> inTransaction(BrokerProcess broker, String topic)
      throws Exception {
    var producer =
        new KafkaProducer<>(
            Map.<String, Object>of(
                "bootstrap.servers", "127.0.0.1:" + broker.port(), "transactional.id", topic),
            new StringSerializer(),
            new StringSerializer());
    producer.initTransactions();
    producer.beginTransaction();
    producer.send(new ProducerRecord<>(topic, "transactional")).get();
    return producer;
  }

  private static List<String> values(String url) throws Exception {
    return get(url, 200).findValuesAsText("value");
  }

  @Test
  void aReadIsLinearizable() throws Exception {
    String url = create("current", 1, 2);
    post(url, "mine", 200);

    JsonNode page = get(url, 200);

    assertThat(page.get("consistency").asText()).isEqualTo("linearizable");
    assertThat(page.findValuesAsText("value")).containsExactly("mine");
  }

  @Test
  void aReadOmitsAbortedRecordsAndMissesNoWriteBehindAnOpenTransaction() throws Exception {
    String url = create("held", 1);
    post(url, "before", 200);
    try (var producer = inTransaction(BROKERS.get(0), "held")) {
      post(url, "behind", 200);

      assertThat(values(url + "?timeout-ms=300")).containsExactly("before");
      assertThat(get(url + "?offset=1&timeout-ms=300", 503).get("error").asText())
          .isEqualTo("OPEN_TRANSACTION");
      assertThat(values(url + "?offset=1&isolation=read_committed")).isEmpty();

      assertThat(values(url + "?offset=3&timeout-ms=300")).as("at the end").isEmpty();
      assertThat(values(url + "?max-records=1&timeout-ms=60000"))
          .as("full")
          .containsExactly("before");
      assertThat(get(url + "?isolation=read_committed", 200).get("lastStableOffset").asLong())
          .as("the transaction has not timed out meanwhile")
          .isOne();

      var waiting = new FutureTask<>(() -> values(url + "?timeout-ms=50000"));
      new Thread(waiting).start();
      producer.abortTransaction();
      assertThat(waiting.get()).containsExactly("before", "behind");
    }
    assertThat(values(url + "?isolation=read_uncommitted")).hasSize(3);
  }

  @Test
  void theConsoleShowsAbortedRecordsOnlyOnRequest() throws Exception {
    String url = create("shown", 1);
    try (var producer = inTransaction(BROKERS.get(0), "shown")) {
      producer.abortTransaction();
    }
    post(url, "plain", 200);
    assertThat(values(url + "?timeout-ms=50000")).containsExactly("plain");

    String cursor = base(1) + "/dashboard/api/cursor?topic=shown";
    assertThat(post(cursor, "").body()).contains("plain").doesNotContain("transactional");
    assertThat(post(cursor + "&aborted=show", "").body()).contains("transactional");
    assertThat(Http.get(base(1) + "/dashboard/api/records?topic=shown&partition=0").body())
        .contains("plain")
        .doesNotContain("transactional");
  }

  @Test
  void brokerConfigsGiveEventualReadsOfAllRecords(@TempDir Path directory) throws Exception {
    BrokerProcess broker =
        BrokerProcess.start(
            Map.of(
                "listeners", "PLAINTEXT://127.0.0.1:0",
                "log.dirs", directory.toString(),
                "transaction.state.log.num.partitions", "1",
                "tidemark.http.listener", "127.0.0.1:0",
                "tidemark.http.read.consistency", "eventual",
                "tidemark.http.read.isolation", "read_uncommitted"),
            new FormatOptions(Uuid.randomUuid().toString(), FormatOptions.Voters.DEFAULT, ""));
    try (var _ = inTransaction(broker, "all")) {
      JsonNode page =
          get("http://127.0.0.1:" + broker.httpPort() + "/v1/topics/all/partitions/0/records", 200);

      assertThat(page.get("consistency").asText()).isEqualTo("eventual");
      assertThat(page.findValuesAsText("value")).containsExactly("transactional");
    } finally {
      broker.kill();
    }
  }
}
