package dev.tidemark.server.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.testing.Http;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Kafka's clients against a broker with several data shards, on real threads. */
class DataShardsTest {
  private static final int PARTITIONS = 5;
  private static final List<TopicPartition> ALL =
      IntStream.range(0, PARTITIONS).mapToObj(i -> new TopicPartition("t", i)).toList();

  @TempDir Path folder;
  private BrokerProcess broker;

  @AfterEach
  void stop() throws Exception {
    if (broker != null) {
      broker.stop();
    }
  }

  @ParameterizedTest
  @CsvSource({"0,1,1", "0,3,1", "0,4,2", "0,16,8", "0,128,8", "3,1,3"})
  void theDefaultFollowsTheCores(String configured, int cores, int shards) {
    BrokerConfig config = BrokerConfig.parse(Map.of("tidemark.data.shards", configured));
    assertThat(DataShardCount.of(config, cores)).isEqualTo(shards);
  }

  @Test
  void recordsTransactionsAndMetricsSpanTheShardsAndSurviveAnotherCount() throws Exception {
    start(4);
    try (Admin admin = Admin.create(client());
        KafkaProducer<String, String> producer =
            producer("transactional.id", "one", "batch.size", 200)) {
      admin.createTopics(List.of(new NewTopic("t", PARTITIONS, (short) 1))).all().get();
      producer.initTransactions();
      producer.beginTransaction();
      for (int i = 0; i < 100 * PARTITIONS; i++) {
        var _ = producer.send(new ProducerRecord<>("t", i % PARTITIONS, null, "" + i / PARTITIONS));
      }
      producer.commitTransaction();
      assertThat(readAll(100)).containsOnly(IntStream.range(0, 100).mapToObj(i -> "" + i).toList());

      Map<TopicPartition, RecordsToDelete> deletions = new HashMap<>();
      ALL.forEach(one -> deletions.put(one, RecordsToDelete.beforeOffset(98)));
      admin.deleteRecords(deletions).all().get();
      assertThat(admin.describeProducers(ALL).all().get().values())
          .allSatisfy(state -> assertThat(state.activeProducers()).hasSize(1));
      assertThat(admin.describeLogDirs(List.of(1)).allDescriptions().get().get(1).values())
          .singleElement()
          .satisfies(dir -> assertThat(dir.replicaInfos().keySet()).containsAll(ALL));
    }
    for (TopicPartition partition : ALL) {
      String url =
          "http://localhost:%d/v1/topics/t/partitions/%d/records"
              .formatted(broker.httpPort(), partition.partition());
      var written =
          Http.send(
              "POST", url, "http".getBytes(UTF_8), "Content-Type", "application/octet-stream");
      assertThat(written.statusCode()).as(written.body()).isEqualTo(200);
    }
    List<String> metrics =
        Http.get("http://localhost:" + broker.httpPort() + "/metrics").body().lines().toList();
    assertThat(metrics)
        .contains(
            "kafka_server_kafkaserver_brokerstate 3.0",
            "kafka_server_brokertopicmetrics_messagesin_total{topic=\"t\"} " + 102.0 * PARTITIONS);
    assertThat(metrics)
        .filteredOn(line -> line.startsWith("kafka_log_log_logendoffset") && line.contains("\"t\""))
        .hasSize(PARTITIONS);

    broker.stop();
    start(3);
    assertThat(readAll(3)).containsOnly(List.of("98", "99", "http"));
  }

  @Test
  void everyShardReceivesARequestLargerThanItsShareOfMemory() throws Exception {
    start(4, "queued.max.request.bytes", "4000000", "message.max.bytes", "4000000");
    List<KafkaProducer<String, String>> producers = new ArrayList<>();
    try {
      var sent = new ArrayList<Future<?>>();
      for (int i = 0; i < 8; i++) {
        producers.add(producer("max.request.size", 4_000_000));
        sent.add(producers.get(i).send(new ProducerRecord<>("big", "x".repeat(3_000_000))));
      }
      for (var one : sent) {
        assertThat(one.get()).isNotNull();
      }
    } finally {
      producers.forEach(KafkaProducer::close);
    }
  }

  private void start(int shards, String... more) throws Exception {
    Map<String, String> config = new HashMap<>();
    config.put("listeners", "PLAINTEXT://127.0.0.1:0");
    config.put("log.dirs", folder.toString());
    config.put("tidemark.http.listener", "127.0.0.1:0");
    config.put("tidemark.data.shards", String.valueOf(shards));
    for (int i = 0; i < more.length; i += 2) {
      config.put(more[i], more[i + 1]);
    }
    broker = BrokerProcess.start(config, true);
  }

  private Map<String, Object> client(Object... more) {
    Map<String, Object> config =
        new HashMap<>(Map.of("bootstrap.servers", "localhost:" + broker.port()));
    for (int i = 0; i < more.length; i += 2) {
      config.put((String) more[i], more[i + 1]);
    }
    return config;
  }

  private KafkaProducer<String, String> producer(Object... more) {
    return new KafkaProducer<>(client(more), new StringSerializer(), new StringSerializer());
  }

  /** The values of each partition, once there are {@code each} of them. */
  private List<List<String>> readAll(int each) {
    List<List<String>> values = ALL.stream().<List<String>>map(one -> new ArrayList<>()).toList();
    Map<String, Object> config =
        client(
            "auto.offset.reset",
            "earliest",
            "isolation.level",
            "read_committed",
            "fetch.max.bytes",
            1_000,
            "fetch.max.wait.ms",
            50);
    try (var consumer =
        new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(ALL);
      while (values.stream().anyMatch(one -> one.size() < each)) {
        consumer
            .poll(Duration.ofSeconds(1))
            .forEach(record -> values.get(record.partition()).add(record.value()));
      }
    }
    return values;
  }
}
