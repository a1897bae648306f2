package dev.tidemark.client;

import static dev.tidemark.client.Consistency.bounded;
import static dev.tidemark.client.Consistency.eventual;
import static dev.tidemark.client.Consistency.linearizable;
import static dev.tidemark.client.Consistency.session;
import static dev.tidemark.client.TidemarkClient.EARLIEST;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.server.node.FormatOptions;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The client library on topics that transactional producers write to. */
@Tag("slow")
@Tag("clients")
class ReadCommittedTest {
  private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

  private final List<BrokerProcess> brokers = new ArrayList<>();
  private final List<TidemarkClient> clients = new ArrayList<>();

  /** Broker 1 is the controller and the coordinator, and follows broker 2 in both topics. */
  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    String controller = "127.0.0.1:" + FreePorts.take(1).get(0);
    FormatOptions format =
        new FormatOptions(Uuid.randomUuid().toString(), FormatOptions.Voters.DEFAULT, "");
    for (int id = 1; id <= 2; id++) {
      Map<String, String> config = new HashMap<>();
      config.put("node.id", "" + id);
      config.put("broker.rack", "r" + id);
      config.put("process.roles", id == 1 ? "broker,controller" : "broker");
      config.put(
          "listeners", "PLAINTEXT://127.0.0.1:0" + (id == 1 ? ",CONTROLLER://" + controller : ""));
      config.put("controller.listener.names", "CONTROLLER");
      config.put("controller.quorum.bootstrap.servers", controller);
      config.put("log.dirs", directory.resolve("broker-" + id).toString());
      config.put(
          "replica.selector.class", "org.apache.kafka.common.replica.RackAwareReplicaSelector");
      config.put("min.insync.replicas", "1");
      config.put("transaction.state.log.num.partitions", "1");
      config.put("transaction.state.log.replication.factor", "1");
      config.put("transaction.state.log.min.isr", "1");
      brokers.add(BrokerProcess.start(config, format));
      if (id == 1) {
        transactionalProducer().close();
      }
    }
    try (Admin admin = Admin.create(config())) {
      Map<Integer, List<Integer>> replicas = Map.of(0, List.of(2, 1));
      admin
          .createTopics(
              List.of(
                  new NewTopic("orders", replicas),
                  new NewTopic("cities", replicas).configs(Map.of("cleanup.policy", "compact"))))
          .all()
          .get();
    }
    for (BrokerProcess broker : brokers) {
      Await.until(
          "the topics",
          () -> broker.query(node -> node.applied().topics().topicsByName().size() == 3));
    }
  }

  @AfterEach
  void stop() throws Exception {
    clients.forEach(TidemarkClient::close);
    brokers.forEach(BrokerProcess::crash);
    for (BrokerProcess broker : brokers) {
      broker.kill();
    }
  }

  private Map<String, Object> config(String... pairs) {
    Map<String, Object> config =
        new HashMap<>(Map.of("bootstrap.servers", "127.0.0.1:" + brokers.get(0).port()));
    for (int i = 0; i < pairs.length; i += 2) {
      config.put(pairs[i], pairs[i + 1]);
    }
    return config;
  }

  private TidemarkClient connect(String... pairs) {
    TidemarkClient client = TidemarkClient.connect(config(pairs));
    clients.add(client);
    return client;
  }

  private static ProducerRecord<byte[], byte[]> order(String value) {
    return new ProducerRecord<>("orders", value.getBytes(UTF_8));
  }

  private static List<String> values(ReadResult result) {
    return result.records().stream().map(record -> new String(record.value(), UTF_8)).toList();
  }

  private static PositionException rejection(TidemarkClient client, Token token) {
    return assertThrows(
        PositionException.class, () -> client.read(ORDERS, EARLIEST, session(token)));
  }

  private KafkaProducer<String, String> transactionalProducer() {
    var producer =
        new KafkaProducer<>(
            config("transactional.id", "shop"), new StringSerializer(), new StringSerializer());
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

      for (String rack : List.of("r1", "r2")) {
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
      assertThat(
              values(
                  connect("isolation.level", "read_uncommitted")
                      .read(ORDERS, EARLIEST, linearizable())))
          .hasSize(4);
      assertThat(values(connect().read(ORDERS, EARLIEST, session(token))))
          .containsExactly("committed", "plain");
      producer.abortTransaction();
    }
  }

  @Test
  void aTokenBehindAnOpenTransactionIsPendingAndNotLostAfterAFailover() throws Exception {
    TidemarkClient client = connect("isolation.level", "read_committed");
    try (var producer = transactionalProducer()) {
      begin(producer, "orders", "first");
      Token token = client.write(order("second"));
      brokers.remove(1).stop();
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
  void byDefaultAViewOmitsAbortedValuesAndMissesNoWriteBehindAnOpenTransaction() throws Exception {
    var cities = connect().keyValue("cities");
    try (var producer = transactionalProducer()) {
      begin(producer, "cities", "Turin");
      cities.put("kurt", "Vienna");
      var impatient = connect("default.api.timeout.ms", "4000").keyValue("cities");
      assertThatThrownBy(() -> impatient.get("kurt", linearizable()))
          .hasMessageContaining("the open transaction at offset 0 of cities-0");

      producer.abortTransaction();

      assertThat(cities.get("kurt", linearizable()).value()).contains("Vienna");
      assertThat(cities.get("ada", linearizable()).value()).isEmpty();
    }
  }

  @Test
  void aViewAppliesOnlyCommittedValuesAndTombstones() throws Exception {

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
