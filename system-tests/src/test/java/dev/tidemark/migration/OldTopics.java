package dev.tidemark.migration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.testing.Await;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Topics with every message format that a Kafka can write, each with every codec that v0 has. */
record OldTopics(KafkaCluster kafka) {
  /** Its format was raised from v0 to v1 and v2. */
  static final String UPGRADED = "upgraded";

  /** Keeps the format v1, and so has no leader epochs. */
  static final String LEGACY = "legacy";

  private static final String FORMAT = "message.format.version";
  private static final List<String> VERSION_BY_MAGIC = List.of("0.9.0", "0.10.2", "0.11.0");
  private static final List<String> CODECS = List.of("none", "gzip", "snappy", "lz4");
  private static final int BATCH_RECORDS = 12;

  void create() throws Exception {
    boolean isOld = kafka.release().writesOldFormats();
    Map<String, String> configs = isOld ? Map.of(FORMAT, VERSION_BY_MAGIC.get(0)) : Map.of();
    kafka.createTopic(UPGRADED, 1, configs);
    kafka.createTopic(LEGACY, 1, configs);
    if (isOld) {
      writeInFormat(LEGACY, 1);
      for (int magic = 0; magic < VERSION_BY_MAGIC.size(); magic++) {
        writeInFormat(UPGRADED, magic);
      }
    } else {
      append();
    }
  }

  void setFormat(String topic, int magic) throws Exception {
    var change =
        new AlterConfigOp(
            new ConfigEntry(FORMAT, VERSION_BY_MAGIC.get(magic)), AlterConfigOp.OpType.SET);
    kafka
        .admin()
        .incrementalAlterConfigs(
            Map.of(new ConfigResource(ConfigResource.Type.TOPIC, topic), List.of(change)))
        .all()
        .get();
  }

  /** The broker applies a config some time after its response, so only the log shows the format. */
  private void writeInFormat(String topic, int magic) throws Exception {
    setFormat(topic, magic);
    Await.until(
        "v%d messages in %s".formatted(magic, topic),
        () -> {
          write(topic);
          return storedCodecs(topic, magic).containsAll(CODECS);
        });
  }

  private Set<String> storedCodecs(String topic, int magic) throws IOException {
    Set<String> codecs = new HashSet<>();
    var segment = ByteBuffer.wrap(firstSegment(kafka.logDirectory(1), topic));
    for (RecordBatch batch : MemoryRecords.readableRecords(segment).batches()) {
      if (batch.magic() == magic) {
        codecs.add(batch.compressionType().name);
      }
    }
    return codecs;
  }

  static byte[] firstSegment(Path logDirectory, String topic) throws IOException {
    return Files.readAllBytes(logDirectory.resolve(topic + "-0/00000000000000000000.log"));
  }

  /** Writes to both topics at Kafka. */
  void append() throws Exception {
    write(UPGRADED, LEGACY);
  }

  private void write(String... topics) throws Exception {
    for (String codec : CODECS) {
      Map<String, Object> configs =
          Map.of(
              "bootstrap.servers",
              kafka.plaintextBootstrap(),
              "compression.type",
              codec,
              "enable.idempotence",
              false,
              "linger.ms",
              10_000);
      List<Future<RecordMetadata>> sent = new ArrayList<>();
      try (var producer =
          new KafkaProducer<>(configs, new StringSerializer(), new StringSerializer())) {
        for (String topic : topics) {
          for (int i = 0; i < BATCH_RECORDS; i++) {
            sent.add(
                producer.send(
                    new ProducerRecord<>(
                        topic, i == 0 ? null : "key" + i, i == 1 ? null : codec + i)));
          }
        }
      }
      for (var one : sent) {
        one.get();
      }
    }
  }

  /** Requires Kafka's offsets, timestamps, keys and values at the cluster of that client. */
  void requireEqualAt(Map<String, String> client) throws Exception {
    assertThat(read(client))
        .isNotEmpty()
        .isEqualTo(read(Map.of("bootstrap.servers", kafka.plaintextBootstrap())));
  }

  private static List<String> read(Map<String, String> client) throws Exception {
    var partitions = List.of(new TopicPartition(UPGRADED, 0), new TopicPartition(LEGACY, 0));
    List<String> records = new ArrayList<>();
    try (var consumer =
        new KafkaConsumer<>(
            new HashMap<String, Object>(client),
            new StringDeserializer(),
            new StringDeserializer())) {
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      var ends = consumer.endOffsets(partitions);
      ends.forEach((partition, end) -> records.add(partition + " ends at " + end));
      Await.until(
          "the records up to " + ends,
          () -> {
            for (var one : consumer.poll(Duration.ofMillis(100))) {
              records.add(
                  "%s@%d %d %s=%s"
                      .formatted(
                          one.topic(), one.offset(), one.timestamp(), one.key(), one.value()));
            }
            return partitions.stream().allMatch(one -> consumer.position(one) >= ends.get(one));
          });
    }
    return records.stream().sorted().toList();
  }
}
