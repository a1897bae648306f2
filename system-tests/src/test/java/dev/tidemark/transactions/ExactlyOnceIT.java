package dev.tidemark.transactions;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.process.Installation;
import dev.tidemark.process.NodeCluster;
import dev.tidemark.process.NodeUnderTest;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.Needed;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Collector;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Kafka Streams, Spring Kafka and librdkafka process one topic in transactions, while the brokers
 * that coordinate them and lead their partitions are killed in turn.
 */
@Tag("slow")
@Tag("transactions")
class ExactlyOnceIT {
  private static final int KILLS = Integer.getInteger("tidemark.faults.runs", 3);
  private static final int KEYS = 10;
  private static final int RECORDS_PER_POLL = 10;
  private static final List<String> OUTPUTS = List.of("streams", "spring", "librdkafka");
  private static final List<Logger> CLIENT_LOGGERS =
      List.of(Logger.getLogger("org.apache.kafka"), Logger.getLogger("org.springframework"));
  private static final Path PYTHON = Path.of("../.ci/tools/python/bin/python").toAbsolutePath();

  /**
   * Input record n is {@code KEY=COUNT}, so that counting and copying must give the same values.
   */
  private final List<String> written = new ArrayList<>();

  private final List<Future<RecordMetadata>> acknowledgements = new ArrayList<>();
  private final Map<String, List<String>> read = new TreeMap<>();
  private NodeCluster cluster;
  private KafkaProducer<String, String> writer;
  private KafkaConsumer<String, String> reader;
  private CountingStreams streams;
  private Process librdkafka;
  private Path librdkafkaLog;

  /** Each kill makes the clients log hundreds of warnings, and Spring its planned rollbacks. */
  @BeforeAll
  static void silenceClients() {
    CLIENT_LOGGERS.forEach(logger -> logger.setLevel(Level.OFF));
  }

  @AfterAll
  static void restoreLogging() {
    CLIENT_LOGGERS.forEach(logger -> logger.setLevel(null));
  }

  @Test
  void eachApplicationProcessesEveryRecordExactlyOnce() throws Exception {
    run("classic");
  }

  @Test
  @Tag("nightly")
  void alsoWithAStreamsGroup() throws Exception {
    run("streams");
  }

  private void run(String streamsProtocol) throws Exception {
    Needed.of(Files.exists(PYTHON), "the clients of .ci/install-tools");
    Path work = Installation.get().newDirectory("exactly-once");
    librdkafkaLog = work.resolve("librdkafka.log");
    try (NodeCluster started = NodeCluster.start(3, "group.initial.rebalance.delay.ms=0\n")) {
      cluster = started;
      createTopics();
      String servers = cluster.bootstrap();
      librdkafka =
          new ProcessBuilder(
                  PYTHON.toString(),
                  "src/test/clients/copy_with_librdkafka.py",
                  servers,
                  "input",
                  "librdkafka")
              .redirectErrorStream(true)
              .redirectOutput(librdkafkaLog.toFile())
              .start();
      try (var input =
              new KafkaProducer<>(
                  Map.of("bootstrap.servers", servers),
                  new StringSerializer(),
                  new StringSerializer());
          var output = committedReader(servers);
          var counting =
              new CountingStreams(
                  Map.of("bootstrap.servers", servers, "group.protocol", streamsProtocol),
                  "input",
                  "streams",
                  work);
          var spring = new SpringCopier(servers, "input", "spring")) {
        writer = input;
        reader = output;
        streams = counting;
        killUnderLoad();
        assertThat(spring.rollbacks()).isPositive();
        checkResults();
      } finally {
        librdkafka.destroyForcibly().waitFor();
      }
    }
  }

  private void createTopics() throws Exception {
    cluster.awaitBrokers();
    List<NewTopic> topics =
        Stream.concat(Stream.of("input"), OUTPUTS.stream())
            .map(name -> new NewTopic(name, 3, (short) 3))
            .toList();
    cluster.admin().createTopics(topics).all().get();
    OUTPUTS.forEach(topic -> read.put(topic, new ArrayList<>()));
  }

  private static KafkaConsumer<String, String> committedReader(String servers) {
    var consumer =
        new KafkaConsumer<>(
            Map.of(
                "bootstrap.servers",
                servers,
                "isolation.level",
                "read_committed",
                "auto.offset.reset",
                "earliest",
                "max.poll.records",
                100_000),
            new StringDeserializer(),
            new StringDeserializer());
    consumer.assign(
        OUTPUTS.stream()
            .flatMap(
                topic -> IntStream.range(0, 3).mapToObj(index -> new TopicPartition(topic, index)))
            .toList());
    return consumer;
  }

  private void killUnderLoad() throws Exception {
    awaitProgress();
    for (int kill = 0; kill < KILLS; kill++) {
      NodeUnderTest victim = cluster.nodes().get(victim(kill) - 1);
      victim.kill();
      awaitProgress();
      victim.start();
      underLoad("full ISRs", this::isFullyReplicated);
      awaitProgress();
    }
  }

  /** In turn: the Streams application's coordinator, another one's, and an output's leader. */
  private int victim(int kill) throws Exception {
    String application = kill % 3 == 0 ? "streams" : OUTPUTS.get(1 + kill / 3 % 2);
    if (kill % 3 == 2) {
      return cluster.describe("streams").partitions().get(kill / 3 % 3).leader().id();
    }
    // A new client: listTransactions throws if the cached metadata lacks a restarted broker.
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.bootstrap()))) {
      String id =
          admin.listTransactions().all().get().stream()
              .map(listed -> listed.transactionalId())
              .filter(name -> name.startsWith(application))
              .findFirst()
              .orElseThrow();
      return admin.describeTransactions(List.of(id)).description(id).get().coordinatorId();
    }
  }

  private boolean isFullyReplicated() throws Exception {
    List<String> topics = List.of("input", "streams", "__transaction_state", "__consumer_offsets");
    return cluster.admin().describeTopics(topics).allTopicNames().get().values().stream()
        .flatMap(topic -> topic.partitions().stream())
        .allMatch(partition -> partition.isr().size() == 3);
  }

  /** Waits until every application has committed more records than are written now. */
  private void awaitProgress() throws Exception {
    int target = written.size() + 1;
    underLoad(target + " results", () -> hasRead(target));
  }

  private boolean hasRead(int records) {
    return read.values().stream().allMatch(values -> values.size() >= records);
  }

  private void underLoad(String what, Callable<Boolean> condition) throws Exception {
    await(
        what,
        () -> {
          for (int i = 0; i < RECORDS_PER_POLL; i++) {
            String key = "k" + written.size() % KEYS;
            String value = key + "=" + (written.size() / KEYS + 1);
            written.add(value);
            acknowledgements.add(writer.send(new ProducerRecord<>("input", key, value)));
          }
          return condition.call();
        });
  }

  private void await(String what, Callable<Boolean> condition) throws Exception {
    try {
      Await.until(
          what,
          () -> {
            streams.requireRunning();
            assertThat(librdkafka.isAlive()).as("librdkafka runs").isTrue();
            reader
                .poll(Duration.ZERO)
                .forEach(record -> read.get(record.topic()).add(record.value()));
            return condition.call();
          });
    } catch (AssertionError e) {
      List<Integer> counts = OUTPUTS.stream().map(topic -> read.get(topic).size()).toList();
      throw new AssertionError(
          "%s%nRead of %s: %s%n%s%s"
              .formatted(
                  e.getMessage(), OUTPUTS, counts, Files.readString(librdkafkaLog), cluster.logs()),
          e);
    }
  }

  private void checkResults() throws Exception {
    for (Future<RecordMetadata> acknowledgement : acknowledgements) {
      acknowledgement.get();
    }
    await("all results", () -> hasRead(written.size()));
    await("the end of the outputs", this::isAtTheEnd);
    Collector<String, ?, Map<String, List<String>>> byKey =
        Collectors.groupingBy(value -> value.substring(0, value.indexOf('=')));
    read.forEach((topic, values) ->
        assertThat(values.stream().collect(byKey))
            .as(topic)
            .isEqualTo(written.stream().collect(byKey)));
    System.out.printf(
        "%d records, exactly once in %s, through %d kills%n", written.size(), OUTPUTS, KILLS);
  }

  /** The high watermarks count, so a transaction that never ends fails the test. */
  private boolean isAtTheEnd() throws Exception {
    Map<TopicPartition, OffsetSpec> latest =
        reader.assignment().stream()
            .collect(Collectors.toMap(partition -> partition, partition -> OffsetSpec.latest()));
    return cluster.admin().listOffsets(latest).all().get().entrySet().stream()
        .allMatch(end -> reader.position(end.getKey()) >= end.getValue().offset());
  }
}
