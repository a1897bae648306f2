package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.env.ObjectStore;
import dev.tidemark.server.s3.SeaweedFs;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.StringSerializer;

/** Nodes with a bucket in SeaweedFS, whose topics move their records there within seconds. */
public final class TieredCluster implements AutoCloseable {
  static final long TASK_INTERVAL_MS = 300;

  /** They fill about four segments and eight objects. */
  static final int RECORDS = 4_000;

  final NodeCluster nodes;
  final ObjectStore objects;

  TieredCluster(SeaweedFs store, String prefix, int count) throws Exception {
    this(store.open(prefix), NodeCluster.start(count, configs(store, prefix)));
  }

  TieredCluster(ObjectStore objects, NodeCluster nodes) {
    this.objects = objects;
    this.nodes = nodes;
  }

  public static String configs(SeaweedFs store, String prefix) throws IOException {
    // The nodes run as another user, who cannot read the store's directory.
    Path keys = Installation.get().newDirectory("bucket").resolve("keys");
    Files.writeString(keys, Files.readString(store.keyFile(SeaweedFs.KEY_ID, SeaweedFs.SECRET)));
    return """
    tidemark.remote.url=%s
    tidemark.remote.endpoint=%s
    tidemark.remote.key.file=%s
    tidemark.remote.object.bytes=524288
    tidemark.remote.delete.delay.ms=0
    remote.log.manager.task.interval.ms=%d
    log.retention.check.interval.ms=300
    tidemark.http.listener=127.0.0.1:0
    """
        .formatted(store.url(prefix), store.endpoint(), keys, TASK_INTERVAL_MS);
  }

  /** Creates a topic of one partition on all nodes, and waits until it has history. */
  void fill(String topic) throws Exception {
    nodes.createTopic(
        topic,
        nodes.nodes().stream().map(NodeUnderTest::id).toList(),
        Map.of(
            "remote.storage.enable", "true",
            "segment.bytes", "1048576",
            "retention.ms", "-1",
            "local.retention.bytes", "1"));
    produce(topic, 0, RECORDS);
    awaitLocalStart(topic, RECORDS / 2);
  }

  static List<String> values(int from, int to) {
    return IntStream.range(from, to)
        .mapToObj(index -> "%09d ".formatted(index).repeat(100))
        .toList();
  }

  void produce(String topic, int from, int to) throws Exception {
    try (var producer =
        new KafkaProducer<>(
            Map.<String, Object>copyOf(nodes.connection(TestSecurity.ADMIN)),
            new StringSerializer(),
            new StringSerializer())) {
      List<Future<?>> sent = new ArrayList<>();
      values(from, to)
          .forEach(value -> sent.add(producer.send(new ProducerRecord<>(topic, value))));
      for (Future<?> one : sent) {
        one.get();
      }
    }
  }

  /** Reads the topic from its start with the Java client. */
  static void requireRecords(NodeCluster cluster, String topic, int from, int to) throws Exception {
    try (TopicReader reader = new TopicReader(cluster.bootstrap(), topic)) {
      requireValues(reader.toEnd().stream().map(ConsumerRecord::value).toList(), from, to);
    }
  }

  /** A failure would otherwise print megabytes. */
  static void requireValues(List<String> read, int from, int to) {
    assertThat(read.size()).isEqualTo(to - from);
    assertThat(read.equals(values(from, to))).as("the values are those that were written").isTrue();
  }

  long offset(String topic, OffsetSpec spec) throws Exception {
    TopicPartition partition = new TopicPartition(topic, 0);
    return nodes
        .admin()
        .listOffsets(Map.of(partition, spec))
        .partitionResult(partition)
        .get()
        .offset();
  }

  void awaitLocalStart(String topic, long offset) throws Exception {
    nodes.await(
        "a local start of " + offset, () -> offset(topic, OffsetSpec.earliestLocal()) >= offset);
  }

  /** The keys of the topic's objects, the oldest first. */
  List<String> keysOf(Uuid topicId) throws IOException {
    List<String> keys = new ArrayList<>();
    objects.list("", entry -> !entry.key().contains("/" + topicId + "/") || keys.add(entry.key()));
    return keys;
  }

  /** Waits until {@code doctor} has this finding, and returns it. */
  JsonNode awaitFinding(String check) throws Exception {
    List<JsonNode> found = new ArrayList<>();
    nodes.await(
        check,
        () -> {
          nodes.command("doctor --format json").json().findParents("check").stream()
              .filter(one -> one.has("problem") && one.get("check").asText().equals(check))
              .forEach(found::add);
          return !found.isEmpty();
        });
    return found.get(0);
  }

  /** Waits for a finding, and runs the command in it that starts with the subcommand. */
  CommandUnderTest follow(String check, String subcommand) throws Exception {
    JsonNode finding = awaitFinding(check);
    String line =
        Stream.of(finding.get("remedy").asText(), finding.get("command").asText())
            .filter(text -> text.contains("tidemark " + subcommand))
            .findFirst()
            .orElseThrow()
            .replaceFirst(".*tidemark ", "");
    return line.contains("--bootstrap-server")
        ? CommandUnderTest.run(InputStream.nullInputStream(), line.split(" "))
        : nodes.command(line);
  }

  @Override
  public void close() {
    nodes.close();
    objects.close();
  }
}
