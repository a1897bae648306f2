package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.testing.Await;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A power outage of three processes, after which one disk is dead. */
@Tag("slow")
@Tag("storage")
class OutageIT {
  private static final int RECORDS = 1_000;
  private static final List<String> TOPICS = List.of("synced", "unsynced");

  @Test
  void noRecordIsLostAndTheSyncedTopicDoesNotWaitForTheDeadDisk() throws Exception {
    try (NodeCluster cluster = NodeCluster.start(3)) {
      fill(cluster);
      String clusterId = cluster.admin().describeCluster().clusterId().get();
      // Freezes all nodes first, so that none sees another die.
      for (NodeUnderTest node : cluster.nodes()) {
        node.freeze();
      }
      for (NodeUnderTest node : cluster.nodes()) {
        node.kill();
        changeBootId(node);
      }
      NodeUnderTest dead = cluster.nodes().get(2);
      Files.move(dead.dataDir(), dead.dataDir().resolveSibling("dead"));

      cluster.nodes().get(0).start();
      cluster.nodes().get(1).start();
      Await.until(
          "an ISR of the survivors",
          () -> cluster.describe("synced").partitions().get(0).isr().size() == 2);
      assertThat(cluster.run("topic", "elect", "unsynced").err())
          .contains("broker 3 has not reported", "--unclean");

      dead.format(List.of("--cluster-id", clusterId, "--no-initial-controllers"));
      dead.start();
      cluster.awaitBrokers();
      for (String topic : TOPICS) {
        cluster.awaitInSync(topic);
      }
      cluster.stopAll();

      for (NodeUnderTest node : cluster.nodes()) {
        for (String topic : TOPICS) {
          byte[] log =
              Files.readAllBytes(node.dataDir().resolve(topic + "-0/00000000000000000000.log"));
          assertThat(MemoryRecords.readableRecords(ByteBuffer.wrap(log)).records())
              .as("%s on %d", topic, node.id())
              .hasSize(RECORDS);
        }
      }
      assertThat(cluster.logs()).doesNotContain("delete the topic");
    }
  }

  @Test
  void recordsThatOnlyTheJournalsHaveComeBack() throws Exception {
    try (NodeCluster cluster = NodeCluster.start(3)) {
      NewTopic topic = new NewTopic("synced", 1, (short) 3);
      cluster.admin().createTopics(List.of(topic)).all().get();
      cluster.awaitInSync("synced");
      long syncedBytes;
      int records = 0;
      try (var producer =
          new KafkaProducer<>(
              Map.<String, Object>of("bootstrap.servers", cluster.bootstrap()),
              new StringSerializer(),
              new StringSerializer())) {
        for (; !allHaveJournals(cluster); records++) {
          assertThat(records).as("records until the journals exist").isLessThan(RECORDS);
          producer.send(new ProducerRecord<>("synced", "before")).get();
        }
        syncedBytes = Files.size(segmentOf(cluster.nodes().get(0)));
        for (int i = 0; i < 20; i++, records++) {
          producer.send(new ProducerRecord<>("synced", "journaled")).get();
        }
      }
      for (NodeUnderTest node : cluster.nodes()) {
        node.freeze();
      }
      for (NodeUnderTest node : cluster.nodes()) {
        node.kill();
        changeBootId(node);
        assertThat(node.dataDir().resolve("meta.properties"))
            .content()
            .contains("tidemark.journal=true");
        try (FileChannel segment = FileChannel.open(segmentOf(node), StandardOpenOption.WRITE)) {
          segment.truncate(syncedBytes);
        }
      }

      for (NodeUnderTest node : cluster.nodes()) {
        node.start();
      }
      cluster.awaitInSync("synced");
      cluster.stopAll();

      for (NodeUnderTest node : cluster.nodes()) {
        ByteBuffer log = ByteBuffer.wrap(Files.readAllBytes(segmentOf(node)));
        assertThat(MemoryRecords.readableRecords(log).records()).hasSize(records);
        assertThat(node.dataDir().resolve("meta.properties"))
            .content()
            .doesNotContain("tidemark.journal");
        assertThat(journalOf(node)).doesNotExist();
      }
      assertThat(cluster.logs()).doesNotContain("was copied or changed", "may have lost records");
    }
  }

  private static Path segmentOf(NodeUnderTest node) {
    return node.dataDir().resolve("synced-0/00000000000000000000.log");
  }

  private static Path journalOf(NodeUnderTest node) {
    return node.dataDir().resolve("tidemark-journal.0");
  }

  /** Whether each node has written a frame to the journal of some data shard. */
  private static boolean allHaveJournals(NodeCluster cluster) throws IOException {
    for (NodeUnderTest node : cluster.nodes()) {
      try (Stream<Path> files = Files.list(node.dataDir())) {
        if (files.noneMatch(
            file ->
                file.getFileName().toString().startsWith("tidemark-journal.")
                    && file.toFile().length() > 4096)) {
          return false;
        }
      }
    }
    return true;
  }

  private static void fill(NodeCluster cluster) throws Exception {
    cluster
        .admin()
        .createTopics(
            List.of(
                new NewTopic("synced", 1, (short) 3),
                new NewTopic("unsynced", 1, (short) 3).configs(DiskHistory.OPT_OUT)))
        .all()
        .get();
    Map<String, Object> config = Map.of("bootstrap.servers", cluster.bootstrap());
    try (var producer =
        new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      for (String topic : TOPICS) {
        cluster.awaitInSync(topic);
        for (int i = 0; i < RECORDS; i++) {
          var _ = producer.send(new ProducerRecord<>(topic, "record " + i));
        }
      }
    }
  }

  /** The checkpoint starts with a version and the boot id, and ends with its checksum. */
  private static void changeBootId(NodeUnderTest node) throws IOException {
    Path file = node.dataDir().resolve("tidemark-checkpoint");
    byte[] bytes = Files.readAllBytes(file);
    bytes[Integer.BYTES + Short.BYTES] = 'x';
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, bytes.length - Integer.BYTES);
    ByteBuffer.wrap(bytes).putInt(bytes.length - Integer.BYTES, (int) crc.getValue());
    Files.write(file, bytes);
  }
}
