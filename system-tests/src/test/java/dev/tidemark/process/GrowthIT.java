package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.testing.Await;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A cluster's life by the manual's commands, under {@code acks=all} writes. */
@Tag("slow")
@Tag("cluster")
class GrowthIT {
  private static final String SERVER = "server --config config/server.properties";
  private static final String JOIN = SERVER + " --join host1:9092";

  /** The disk of the test's machine may be nearly full. */
  private static final String ANY_DISK = "--max-disk-percent=100";

  private static final int PARTITIONS = 6;
  private static final TopicPartition FIRST_ORDERS = new TopicPartition("orders", 0);

  private ManualHosts hosts;
  private Admin admin;

  @BeforeEach
  void startOneNode() throws Exception {
    hosts = new ManualHosts();
    hosts.run("start/install.md", "format --config config/server.properties");
    hosts.start("start/install.md", SERVER, 1);
    admin = Admin.create(configs());
    admin
        .createTopics(
            Stream.of("orders", "payments")
                .map(name -> new NewTopic(name, PARTITIONS, (short) 1))
                .toList())
        .all()
        .get();
    admin
        .alterConsumerGroupOffsets("billing", Map.of(FIRST_ORDERS, new OffsetAndMetadata(7)))
        .all()
        .get();
  }

  @AfterEach
  void stop() {
    hosts.close();
    admin.close(Duration.ZERO);
  }

  @Test
  void aClusterGrowsHealsShrinksAndRestoresATopicWithoutLosingARecord() throws Exception {
    try (Load orders = new Load("orders");
        Load payments = new Load("payments")) {
      grow();
      orders.awaitMore();
      healAfterLosingTheFounder();
      orders.awaitMore();

      hosts.run("run/retire.md", "broker retire host5:9092", ANY_DISK);
      hosts.stop(5);
      awaitVoters(3);
      orders.awaitMore();

      Map<String, String> beforeBackup = Map.copyOf(orders.acknowledged);
      hosts.run("run/backup.md", "backup --to /backups/main");
      orders.finish();
      admin.deleteTopics(List.of("orders")).all().get();
      Await.until(
          "the deletion",
          () ->
              admin
                  .listConsumerGroupOffsets("billing")
                  .partitionsToOffsetAndMetadata()
                  .get()
                  .isEmpty());
      hosts.run("run/backup.md", "restore --from /backups/main --topic orders");
      payments.awaitMore();
      payments.finish();

      Map<String, String> restored = read("orders");
      assertThat(beforeBackup.entrySet())
          .isNotEmpty()
          .filteredOn(one -> !one.getValue().equals(restored.get(one.getKey())))
          .isEmpty();
      assertThat(read("payments")).isEqualTo(payments.acknowledged);
      assertThat(
              admin
                  .listConsumerGroupOffsets("billing")
                  .partitionsToOffsetAndMetadata()
                  .get()
                  .get(FIRST_ORDERS)
                  .offset())
          .isEqualTo(7);
      awaitReplicasOn(3);
    }
  }

  private void grow() throws Exception {
    hosts.start("run/grow.md", JOIN, 2, 3);
    awaitVoters(3);
    Await.until(
        "the internal topic to follow",
        () -> partitions("__consumer_offsets").stream().allMatch(one -> one.isr().size() == 3));
    hosts.run("run/grow.md", "topic set-replication-factor 3 --all --wait -b host1:9092", ANY_DISK);
    awaitReplicasOn(3);

    hosts.start("run/grow.md", JOIN, 4, 5);
    awaitVoters(5);
    hosts.run("run/grow.md", "balance --wait -b host1:9092", ANY_DISK);
    awaitReplicasOn(5);
  }

  private void healAfterLosingTheFounder() throws Exception {
    hosts.run(
        "run/healing.md",
        "config set --cluster tidemark.healing.enable=true",
        "tidemark.healing.delay.ms=5000",
        "tidemark.healing.disk.max.percent=100");
    hosts.kill(1);
    awaitReplicasOn(4);
    assertThat(hosts.run("run/healing.md", "healing").out()).contains("broker 1 is dead");
  }

  private void awaitVoters(int count) throws Exception {
    Await.until(
        count + " voters",
        () -> admin.describeMetadataQuorum().quorumInfo().get().voters().size() == count);
  }

  /** Waits until each partition has three replicas in sync, and that many brokers have any. */
  private void awaitReplicasOn(int brokers) throws Exception {
    Await.until(
        "replicas on " + brokers + " brokers",
        () -> {
          List<TopicPartitionInfo> all = partitions("orders", "payments", "__consumer_offsets");
          return all.stream().allMatch(one -> one.replicas().size() == 3 && one.isr().size() == 3)
              && all.stream()
                      .flatMap(one -> one.replicas().stream())
                      .map(Node::id)
                      .distinct()
                      .count()
                  == brokers;
        });
  }

  private List<TopicPartitionInfo> partitions(String... topics) throws Exception {
    return admin.describeTopics(List.of(topics)).allTopicNames().get().values().stream()
        .flatMap(one -> one.partitions().stream())
        .toList();
  }

  private Map<String, Object> configs() {
    return new HashMap<>(Map.of("bootstrap.servers", hosts.servers()));
  }

  /** The keys by partition and offset. */
  private Map<String, String> read(String topic) throws Exception {
    Map<String, String> found = new HashMap<>();
    try (var consumer =
        new KafkaConsumer<>(configs(), new StringDeserializer(), new StringDeserializer())) {
      List<TopicPartition> all =
          IntStream.range(0, PARTITIONS).mapToObj(i -> new TopicPartition(topic, i)).toList();
      consumer.assign(all);
      consumer.seekToBeginning(all);
      Map<TopicPartition, Long> ends = consumer.endOffsets(all);
      Await.until(
          "the end of " + topic,
          () -> {
            consumer
                .poll(Duration.ofMillis(200))
                .forEach(one -> found.put(one.partition() + "@" + one.offset(), one.key()));
            return all.stream().allMatch(one -> consumer.position(one) >= ends.get(one));
          });
    }
    return found;
  }

  /** A producer with default configs, none of whose writes may fail. */
  private final class Load implements AutoCloseable {
    final Map<String, String> acknowledged = new ConcurrentHashMap<>();
    private final KafkaProducer<String, String> producer =
        new KafkaProducer<>(configs(), new StringSerializer(), new StringSerializer());
    private final FutureTask<Void> task;
    private volatile boolean isFinished;

    Load(String topic) {
      task =
          new FutureTask<>(() -> {
            for (int i = 0; !isFinished; i++) {
              RecordMetadata at =
                  producer.send(new ProducerRecord<>(topic, "key-" + i, "x".repeat(10_000))).get();
              assertThat(acknowledged.put(at.partition() + "@" + at.offset(), "key-" + i)).isNull();
            }
            return null;
          });
      new Thread(task, "load-" + topic).start();
    }

    void awaitMore() throws Exception {
      int wanted = acknowledged.size() + 100;
      Await.until("more writes", () -> task.isDone() || acknowledged.size() >= wanted);
    }

    void finish() throws Exception {
      isFinished = true;
      task.get();
      producer.close();
    }

    @Override
    public void close() {
      producer.close(Duration.ZERO);
    }
  }
}
