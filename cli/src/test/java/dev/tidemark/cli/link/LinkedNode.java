package dev.tidemark.cli.link;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.config.HostPort;
import dev.tidemark.server.call.Caller;
import dev.tidemark.server.link.GroupOffsets;
import dev.tidemark.server.link.OffsetSites;
import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.server.node.FormatOptions;
import dev.tidemark.server.survey.ClusterCalls;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** A standalone node in this JVM that can follow another, and the commands against it. */
final class LinkedNode {
  private final Path dir;
  private final Map<String, String> configs = new HashMap<>();
  private BrokerProcess process;
  final String servers;
  final Admin admin;

  LinkedNode(Path dir) throws Exception {
    this(dir, Map.of());
  }

  LinkedNode(Path dir, Map<String, String> more) throws Exception {
    this.dir = Files.createDirectories(dir);
    this.servers = "127.0.0.1:" + FreePorts.take(1).get(0);
    configs.put("listeners", "PLAINTEXT://" + servers);
    configs.put("log.dirs", dir.resolve("data").toString());
    configs.put("tidemark.link.config.dir", dir.toString());
    configs.put("tidemark.data.shards", "2");
    configs.put("offsets.topic.num.partitions", "1");
    configs.put("share.coordinator.state.topic.num.partitions", "1");
    configs.put("group.share.min.heartbeat.interval.ms", "200");
    configs.put("group.share.heartbeat.interval.ms", "200");
    configs.put("transaction.state.log.num.partitions", "1");
    configs.put("group.initial.rebalance.delay.ms", "0");
    configs.put("replication.quota.window.num", "600"); // a link over its rate stays throttled
    configs.putAll(more);
    start();
    this.admin = Admin.create(Map.of("bootstrap.servers", servers));
  }

  void start() throws Exception {
    process = BrokerProcess.start(configs, FormatOptions.DEFAULTS);
  }

  void kill() throws Exception {
    process.kill();
    process = null;
  }

  CommandUnderTest run(String command) {
    return CommandUnderTest.against(servers, "", command);
  }

  CommandUnderTest run(String command, LinkedNode source) {
    return run(command + " --source-bootstrap-server " + source.servers);
  }

  void writeLinkFile(String content) throws IOException {
    Files.writeString(dir.resolve("l.properties"), content);
  }

  void writeLinkFile(String link, LinkedNode source) throws IOException {
    Path file = dir.resolve(link + ".properties");
    if (!Files.exists(file)) {
      Files.writeString(file, "bootstrap.servers=" + source.servers);
    }
  }

  /** Creates the link l for all topics and groups. */
  void link(LinkedNode source) throws IOException {
    writeLinkFile("bootstrap.servers=" + source.servers);
    run("link create l --topics .* --groups .* --sync-interval 200ms", source).requireSuccess();
  }

  OffsetSites offsetsFrom(Admin source) {
    HostPort address = HostPort.parse(servers);
    return new OffsetSites(
        new GroupOffsets(source, "the source"),
        new GroupOffsets(admin, "here"),
        new ClusterCalls(Caller.PLAINTEXT, address.host(), address.port()),
        "test");
  }

  void awaitCaughtUp() {
    run("link describe l --wait 60s").requireSuccess();
  }

  void create(String topic, Map<String, String> topicConfigs) throws Exception {
    admin
        .createTopics(List.of(new NewTopic(topic, 1, (short) 1).configs(topicConfigs)))
        .all()
        .get();
  }

  CommandUnderTest produce(String topic, String... values) {
    return CommandUnderTest.against(servers, String.join("\n", values) + "\n", "produce " + topic);
  }

  List<String> values(String topic) {
    return run("consume " + topic + " --from-beginning --exit-at-end")
        .requireSuccess()
        .out()
        .lines()
        .toList();
  }

  void commit(String group, String topic, long offset) throws Exception {
    admin
        .alterConsumerGroupOffsets(
            group, Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(offset)))
        .all()
        .get();
  }

  /** A member that has its assignment and commits nothing. */
  KafkaConsumer<String, String> join(String group, String topic) throws Exception {
    var member =
        new KafkaConsumer<>(
            Map.of("bootstrap.servers", servers, "group.id", group, "enable.auto.commit", "false"),
            new StringDeserializer(),
            new StringDeserializer());
    member.subscribe(List.of(topic));
    Await.until(
        "the assignment",
        () -> {
          member.poll(Duration.ofMillis(50));
          return !member.assignment().isEmpty();
        });
    return member;
  }

  KafkaProducer<String, String> transactional(String id) {
    var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", servers, "transactional.id", id),
            new StringSerializer(),
            new StringSerializer());
    producer.initTransactions();
    return producer;
  }

  /** -1 if there is none. */
  long committed(String group, String topic) throws Exception {
    var offset =
        admin
            .listConsumerGroupOffsets(group)
            .partitionsToOffsetAndMetadata()
            .get()
            .get(new TopicPartition(topic, 0));
    return offset == null ? -1 : offset.offset();
  }

  void close() throws Exception {
    admin.close(Duration.ZERO);
    if (process != null) {
      process.kill();
    }
  }
}
