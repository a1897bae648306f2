package dev.tidemark.process;

import dev.tidemark.cli.CommandUnderTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Three processes into which a {@link Failure} can be injected. Broker 1 is never harmed. The logs
 * are on volumes of their own, so that the machine's disk use causes no finding.
 */
final class FailingCluster implements AutoCloseable {

  private final SmallVolume shared;
  private final SmallVolume smallDisk;
  private final NodeCluster nodes;

  private FailingCluster(SmallVolume shared, SmallVolume smallDisk, NodeCluster nodes) {
    this.shared = shared;
    this.smallDisk = smallDisk;
    this.nodes = nodes;
  }

  static FailingCluster start() throws Exception {
    SmallVolume shared = SmallVolume.mount(512);
    SmallVolume smallDisk = SmallVolume.mount(32);
    try {
      Files.createSymbolicLink(shared.root().resolve("3-second"), smallDisk.root());
      return new FailingCluster(
          shared,
          smallDisk,
          NodeCluster.start(
              3,
              """
              log.dirs=%1$s/{id}-first,%1$s/{id}-second/logs
              tidemark.http.listener=127.0.0.1:0
              tidemark.replica.compare.interval.ms=500
              tidemark.scrub.interval.ms=1000
              broker.session.timeout.ms=9000
              offsets.topic.num.partitions=6
              transaction.state.log.num.partitions=1
              """
                  .formatted(shared.root())));
    } catch (Throwable e) {
      try (shared;
          smallDisk) {
        throw e;
      }
    }
  }

  NodeCluster nodes() {
    return nodes;
  }

  /** The volume of one of broker 3's two log directories. */
  SmallVolume smallDisk() {
    return smallDisk;
  }

  String httpAddress() throws IOException {
    return nodes.node(1).httpAddress().orElseThrow();
  }

  String dashboard() throws IOException {
    return "http://" + httpAddress() + "/dashboard/";
  }

  CommandUnderTest command(String line) {
    return CommandUnderTest.against(nodes.node(1).bootstrap(), "", line);
  }

  KafkaProducer<String, String> producer(String key, String value) {
    return new KafkaProducer<>(
        Map.of(
            "bootstrap.servers",
            nodes.node(1).bootstrap(),
            "enable.metrics.push",
            false,
            key,
            value),
        new StringSerializer(),
        new StringSerializer());
  }

  /** Creates a topic with one committed record, and a group that has yet to read it. */
  void createTopic(String topic, List<Integer> replicas) throws Exception {
    nodes.createTopic(topic, replicas, Map.of());
    try (var producer = producer("acks", "all")) {
      producer.send(new ProducerRecord<>(topic, "committed")).get();
    }
    nodes.await(
        "a committed offset",
        () ->
            command("group reset-offsets readers --to earliest --topic " + topic).exitCode() == 0);
  }

  /** The first segment of the topic on that broker. */
  Path segment(int broker, String topic) throws IOException {
    return nodes.node(broker).logDirectories().stream()
        .map(directory -> directory.resolve(topic + "-0/00000000000000000000.log"))
        .filter(Files::exists)
        .findFirst()
        .orElseThrow();
  }

  /** Deletes the topic, and waits until only the findings remain that pass with time. */
  void recover(String topic) throws Exception {
    nodes.await(
        "the deletion of " + topic,
        () -> command("topic delete " + topic).err().contains("there is no topic"));
    nodes.await(
        "the recovery",
        () ->
            Set.of("commit-latency", "flapping-epoch")
                .containsAll(command("doctor --format json").json().findValuesAsText("check")));
  }

  @Override
  public void close() throws IOException {
    try (shared;
        smallDisk) {
      nodes.close();
    }
  }
}
