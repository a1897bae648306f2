package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.server.node.FormatOptions;
import dev.tidemark.testing.Await;
import dev.tidemark.transactions.CountingStreams;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka Streams accepts its restored internal topics and group, and counts on exactly once. */
@Tag("slow")
@Tag("storage")
class RestoredStreamsTest {
  private static final int EVENTS = 5;

  private final List<BrokerProcess> nodes = new ArrayList<>();
  @TempDir Path root;

  @AfterEach
  void killNodes() throws Exception {
    for (BrokerProcess node : nodes) {
      node.kill();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "streams"})
  void theCountContinuesInANewCluster(String protocol) throws Exception {
    String backup = root.resolve("backup").toString();
    String old = start();
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", old))) {
      var topics =
          List.of(new NewTopic("events", 1, (short) 1), new NewTopic("counts", 1, (short) 1));
      admin.createTopics(topics).all().get();
    }
    produce(old);
    count(old, protocol, EVENTS);
    produce(old); // a backlog
    FourthReleaseState.execute("backup", "--to", backup, "-b", old);

    String restored = start();
    FourthReleaseState.execute("restore", "--from", backup, "-b", restored);
    produce(restored);

    assertThat(count(restored, protocol, 3 * EVENTS))
        .isEqualTo(IntStream.rangeClosed(1, 3 * EVENTS).mapToObj(count -> "key=" + count).toList());
  }

  private String start() throws Exception {
    Map<String, String> config = new HashMap<>();
    config.put("listeners", "PLAINTEXT://127.0.0.1:0");
    config.put("log.dirs", root.resolve("node-" + nodes.size()).toString());
    config.put("offsets.topic.num.partitions", "1");
    config.put("transaction.state.log.num.partitions", "1");
    config.put("group.initial.rebalance.delay.ms", "0");
    BrokerProcess node = BrokerProcess.start(config, FormatOptions.DEFAULTS);
    nodes.add(node);
    return "127.0.0.1:" + node.port();
  }

  private static void produce(String servers) throws Exception {
    try (var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", servers), new StringSerializer(), new StringSerializer())) {
      for (int i = 0; i < EVENTS; i++) {
        producer.send(new ProducerRecord<>("events", "key", "event")).get();
      }
    }
  }

  /** Runs the application with a new state directory, until its output has that many records. */
  private List<String> count(String servers, String protocol, int updates) throws Exception {
    List<String> output = new ArrayList<>();
    TopicPartition counts = new TopicPartition("counts", 0);
    var client = Map.of("bootstrap.servers", servers, "group.protocol", protocol);
    try (var streams =
            new CountingStreams(client, "events", "counts", root.resolve("state-" + nodes.size()));
        var reader = SecondReleaseState.committedReader(servers)) {
      reader.assign(List.of(counts));
      reader.seek(counts, 0);
      Await.until(
          updates + " counts",
          () -> {
            streams.requireRunning();
            reader.poll(Duration.ofMillis(100)).forEach(record -> output.add(record.value()));
            return output.size() >= updates;
          });
    }
    return output;
  }
}
