package dev.tidemark.process;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.testing.Await;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.jspecify.annotations.Nullable;

/**
 * What clients can read from a cluster, one sorted line per fact, so that two releases can be
 * compared.
 */
final class ClusterContents {
  private static final List<String> LOST_TAIL_FIELDS =
      List.of(
          "id",
          "state",
          "ofBroker",
          "firstOffset",
          "lastOffset",
          "records",
          "committedRecords",
          "bytes",
          "keptBytes");
  private final String bootstrap;
  private final Admin admin;
  private final List<String> lines = new ArrayList<>();

  private ClusterContents(String bootstrap, Admin admin) {
    this.bootstrap = bootstrap;
    this.admin = admin;
  }

  static List<String> read(String bootstrap, Admin admin) throws Exception {
    ClusterContents contents = new ClusterContents(bootstrap, admin);
    contents.add("cluster", admin.describeCluster().clusterId().get());
    contents.addTopics();
    contents.addGroups();
    contents.addLostTails();
    contents.addConfigs(ConfigResource.Type.BROKER, "");
    contents.addConfigs(ConfigResource.Type.BROKER, "1");
    return contents.lines.stream().sorted().toList();
  }

  /** Waits until every partition has a leader and a full ISR. */
  static void awaitInSync(Admin admin) throws Exception {
    Await.until(
        "a full ISR on all partitions",
        () ->
            topics(admin).stream()
                .flatMap(topic -> topic.partitions().stream())
                .allMatch(NodeCluster::isComplete));
  }

  static Collection<TopicDescription> topics(Admin admin) throws Exception {
    Set<String> names = admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();
    return admin.describeTopics(names).allTopicNames().get().values();
  }

  private void addTopics() throws Exception {
    List<TopicPartition> partitions = new ArrayList<>();
    for (TopicDescription topic : topics(admin)) {
      addConfigs(ConfigResource.Type.TOPIC, topic.name());
      for (TopicPartitionInfo info : topic.partitions()) {
        TopicPartition partition = new TopicPartition(topic.name(), info.partition());
        add(
            "partition",
            partition,
            topic.topicId(),
            info.replicas().stream().map(Node::id).toList());
        if (!topic.isInternal()) {
          partitions.add(partition);
        }
      }
    }
    addRecords(partitions);
  }

  private void addRecords(List<TopicPartition> partitions) throws Exception {
    try (var consumer =
        new KafkaConsumer<>(
            Map.of(
                "bootstrap.servers",
                bootstrap,
                "auto.offset.reset",
                "earliest",
                "fetch.max.wait.ms",
                20),
            new StringDeserializer(),
            new StringDeserializer())) {
      consumer.assign(partitions);
      Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
      consumer
          .beginningOffsets(partitions)
          .forEach((partition, start) -> add("offsets", partition, start, ends.get(partition)));
      Await.until(
          "all records",
          () -> {
            consumer.poll(Duration.ofMillis(50)).forEach(this::addRecord);
            return partitions.stream().allMatch(one -> consumer.position(one) >= ends.get(one));
          });
    }
  }

  private void addRecord(ConsumerRecord<String, String> record) {
    List<String> headers = new ArrayList<>();
    record.headers().forEach(header -> headers.add(header.key() + Arrays.toString(header.value())));
    add(
        "record",
        record.topic(),
        record.partition(),
        record.offset(),
        record.leaderEpoch().orElse(-1),
        record.timestamp(),
        record.key(),
        headers,
        record.value());
  }

  private void addConfigs(ConfigResource.Type type, String name) throws Exception {
    ConfigResource resource = new ConfigResource(type, name);
    for (ConfigEntry entry :
        admin.describeConfigs(List.of(resource)).all().get().get(resource).entries()) {
      if (entry.source().name().startsWith("DYNAMIC")) {
        add("config", type, name, entry.name(), entry.value(), entry.source().name());
      }
    }
  }

  private void addGroups() throws Exception {
    for (var group : admin.listGroups().all().get()) {
      String id = group.groupId();
      add("group", id, group.type().orElseThrow(), group.protocol());
      addConfigs(ConfigResource.Type.GROUP, id);
      admin
          .listConsumerGroupOffsets(id)
          .partitionsToOffsetAndMetadata()
          .get()
          .forEach((partition, offset) ->
              add("commit", id, partition, offset.offset(), offset.metadata()));
    }
  }

  private void addLostTails() throws Exception {
    Await.until(
        "former leaders to confirm what they had",
        () -> !lostTailCommand("list").findValuesAsText("state").contains("unconfirmed"));
    for (JsonNode tail : lostTailCommand("list").required("lostTails")) {
      add("lost-tail", LOST_TAIL_FIELDS.stream().map(tail::required).toList());
      for (JsonNode record : lostTailCommand("show", tail.required("id").asText())) {
        add("lost-record", record.required("offset"), record.required("value"));
      }
    }
  }

  private JsonNode lostTailCommand(String... words) throws Exception {
    List<String> args =
        new ArrayList<>(List.of("lost-tail", "--format", "json", "--bootstrap-server", bootstrap));
    args.addAll(1, List.of(words));
    return new ObjectMapper()
        .readTree(
            CommandUnderTest.run(InputStream.nullInputStream(), args.toArray(String[]::new))
                .requireSuccess()
                .out());
  }

  private void add(@Nullable Object... words) {
    lines.add(Arrays.stream(words).map(String::valueOf).collect(Collectors.joining(" ")));
  }
}
