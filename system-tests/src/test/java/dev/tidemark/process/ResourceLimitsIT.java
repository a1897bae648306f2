package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.testing.Await;
import dev.tidemark.testing.Ran;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A real node that is short of file descriptors, heap, disk space or a temporary directory. */
@Tag("slow")
@Tag("limits")
class ResourceLimitsIT {
  private static final String TOPIC = "t";
  private static final String NO_NATIVE_SNAPPY = "-Dorg.xerial.snappy.tempdir=/nonexistent";
  private NodeUnderTest node;
  private Admin admin;

  @AfterEach
  void killNode() throws InterruptedException {
    if (admin != null) {
      admin.close(Duration.ZERO);
    }
    if (node != null) {
      node.kill();
    }
  }

  @Test
  void morePartitionsThanFileDescriptorsAreWrittenAndReadInOneRequest() throws Exception {
    int partitions = 400;
    start("", command -> command.command().addAll(0, List.of("prlimit", "--nofile=256")));
    create(partitions, Map.of("flush.messages", "1"));

    produce(partitions, "x".repeat(200), Map.of());

    assertThat(records()).hasSize(partitions).allMatch(line -> line.endsWith("x".repeat(200)));
    node.stop();
    assertThat(node.log()).doesNotContain("Too many open files");
  }

  @Test
  void withoutAnyDescriptorAWriteFailsRetriablyAndTheNodeSurvives() throws Exception {
    start("", command -> {});
    create(2, Map.of());
    try (var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", node.bootstrap()),
            new StringSerializer(),
            new StringSerializer())) {
      producer.send(new ProducerRecord<>(TOPIC, 0, null, "v")).get();
      limitDescriptors(3);
      Future<?> retried = producer.send(new ProducerRecord<>(TOPIC, 1, null, "v"));
      // Longer than the three failed probes after which a node marks its disk as failed.
      assertThatThrownBy(() -> retried.get(5, TimeUnit.SECONDS))
          .isInstanceOf(TimeoutException.class);
      limitDescriptors(1024);
      retried.get();
    }
    assertThat(node.log()).contains("ulimit -n").doesNotContain("Free some space", "Repair");
  }

  private void limitDescriptors(int count) throws Exception {
    ProcessBuilder asItsUser = Installation.get().command(Map.of());
    asItsUser.command().set(asItsUser.command().size() - 1, "prlimit");
    asItsUser.command().addAll(List.of("--pid=" + node.pid(), "--nofile=" + count + ":"));
    Ran.of(asItsUser, "").requireSuccess();
  }

  @Test
  void fullDiskIsFreedByRetentionWhileRunningAndAfterARestart() throws Exception {
    try (SmallVolume volume = SmallVolume.mount(16)) {
      start(
          "log.retention.check.interval.ms=200\nlog.segment.delete.delay.ms=0\nlog.dirs="
              + volume.root().resolve("data"),
          command -> {});
      create(1, Map.of());
      fillDisk();
      freeByRetention();

      fillDisk();
      node.kill();
      volume.fillUp();
      node.start();
      node.awaitReady();
      freeByRetention();
    }
  }

  private void fillDisk() {
    assertThatThrownBy(
            () -> {
              for (int i = 0; i < 20; i++) {
                produce(1, "x".repeat(900_000), Map.of("retries", 0, "enable.idempotence", false));
              }
            })
        .hasMessageContaining("No space left");
  }

  private void freeByRetention() throws Exception {
    setRetentionMs("1");
    produce(1, "x".repeat(900_000), Map.of());
    setRetentionMs("-1");
  }

  private void setRetentionMs(String value) throws Exception {
    admin
        .incrementalAlterConfigs(
            Map.of(
                new ConfigResource(ConfigResource.Type.TOPIC, TOPIC),
                List.of(
                    new AlterConfigOp(
                        new ConfigEntry("retention.ms", value), AlterConfigOp.OpType.SET))))
        .all()
        .get();
  }

  @Test
  void codecsWorkWithoutATemporaryDirectory() throws Exception {
    start(
        "",
        command -> command.environment().put("TIDEMARK_JVM_OPTS", "-Djava.io.tmpdir=/nonexistent"));
    create(1, Map.of());

    for (String codec : List.of("snappy", "zstd", "lz4")) {
      produce(1, codec, Map.of("compression.type", codec));
    }

    assertThat(records()).hasSize(3);
  }

  @Test
  void snappyWorksWithoutItsNativeLibrary() throws Exception {
    start("", command -> command.environment().put("TIDEMARK_JVM_OPTS", NO_NATIVE_SNAPPY));
    create(1, Map.of());

    produce(1, "x".repeat(200), Map.of("compression.type", "snappy"));

    assertThat(records()).singleElement().asString().endsWith("x".repeat(200));
    assertThat(node.log()).contains("Failed to load the native library of snappy-java");
  }

  @Test
  void codecThatCannotLoadIsTheBrokersFaultAndRetriable() throws Exception {
    String noFallback = NO_NATIVE_SNAPPY + " -Dorg.xerial.snappy.purejava=false";
    start("", command -> command.environment().put("TIDEMARK_JVM_OPTS", noFallback));
    create(1, Map.of());

    assertThatThrownBy(() ->
            produce(
                1,
                "v",
                Map.of("compression.type", "snappy", "retries", 0, "enable.idempotence", false)))
        .hasCauseInstanceOf(KafkaStorageException.class)
        .hasMessageContaining("snappy");
    assertThat(node.log()).contains("snappy", "java.io.tmpdir");
    produce(1, "v", Map.of("compression.type", "zstd"));
  }

  @Test
  void newGroupsAreRejectedBeforeTheHeapIsFull() throws Exception {
    start(
        "offsets.topic.num.partitions=1\nlog.cleaner.dedupe.buffer.size=536870912",
        command -> command.environment().put("TIDEMARK_HEAP_OPTS", "-Xmx96m"));
    create(100, Map.of());
    Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
    for (int i = 0; i < 100; i++) {
      offsets.put(new TopicPartition(TOPIC, i), new OffsetAndMetadata(0, "m".repeat(4_000)));
    }

    int groups = 0;
    Future<Void> last;
    do {
      Future<Void> commit = admin.alterConsumerGroupOffsets("g" + groups++, offsets).all();
      Await.until(
          "a commit",
          () ->
              commit.isDone()
                  || node.log().contains("New groups are rejected")
                  || !node.isRunning());
      last = commit;
    } while (last.isDone() && groups < 300);

    assertThat(node.log())
        .contains(
            "New groups are rejected",
            "TIDEMARK_HEAP_OPTS",
            "log.cleaner.dedupe.buffer.size=536870912");
    admin.alterConsumerGroupOffsets("g0", offsets).all().get();
    assertThat(last).isNotDone();
    admin.deleteConsumerGroups(List.of("g0", "g1")).all().get();
    last.get();
  }

  private void start(String config, Consumer<ProcessBuilder> change) throws Exception {
    node = NodeUnderTest.standalone(Installation.get(), new DirectNetwork(1), config);
    node.start(change);
    node.awaitReady();
    admin = Admin.create(Map.of("bootstrap.servers", node.bootstrap()));
  }

  private void create(int partitions, Map<String, String> configs) throws Exception {
    admin
        .createTopics(List.of(new NewTopic(TOPIC, partitions, (short) 1).configs(configs)))
        .all()
        .get();
  }

  /** Writes one record to each partition. */
  private void produce(int partitions, String value, Map<String, Object> more) throws Exception {
    Map<String, Object> config = new HashMap<>(more);
    config.put("bootstrap.servers", node.bootstrap());
    config.put("delivery.timeout.ms", 40_000);
    try (var producer =
        new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      List<Future<?>> sent = new ArrayList<>();
      for (int i = 0; i < partitions; i++) {
        sent.add(producer.send(new ProducerRecord<>(TOPIC, i, null, value)));
      }
      for (Future<?> one : sent) {
        one.get();
      }
    }
  }

  private List<String> records() throws Exception {
    return ClusterContents.read(node.bootstrap(), admin).stream()
        .filter(line -> line.startsWith("record "))
        .toList();
  }
}
