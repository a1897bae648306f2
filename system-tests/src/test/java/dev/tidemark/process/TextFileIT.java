package dev.tidemark.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.fault.ClientLoop;
import dev.tidemark.testing.Needed;
import dev.tidemark.testing.Ran;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three processes carry a text file through librdkafka and faults: a kill -9 of the leader and a
 * deleted segment file, or a power cut of all three. Then each of them leads in turn, and serves
 * the file byte for byte.
 */
@Tag("slow")
@Tag("disks")
class TextFileIT {
  private static final String TOPIC = "license";
  private static final TopicPartition PARTITION = new TopicPartition(TOPIC, 0);
  private static final int SEGMENT_BYTES = 1 << 20;

  /** kcat drops empty records, so lines will not do; no sentence of the file is empty. */
  private static final String DELIMITER = ".";

  @TempDir Path directory;

  @Test
  void everyReplicaServesTheFileAfterAKillAndADeletedSegment() throws Exception {
    Needed.program("kcat");
    String half = half();
    try (NodeCluster cluster = NodeCluster.start(3)) {
      cluster.createTopic(
          TOPIC,
          List.of(1, 2, 3),
          Map.of("segment.bytes", "" + SEGMENT_BYTES, "min.insync.replicas", "2"));
      produceAcross(cluster, half, () -> cluster.node(1).kill());
      restart(cluster, 1);

      NodeUnderTest damaged = cluster.node(3);
      damaged.stop();
      List<Path> segments = segments(damaged);
      assertThat(segments).hasSizeGreaterThan(3);
      Files.delete(segments.get(1));
      restart(cluster, 3);

      assertEveryReplicaServes(cluster, half + half);
    }
  }

  @Test
  void everyReplicaServesTheFileAfterAPowerCutOfAllNodes() throws Exception {
    Needed.program("kcat");
    String half = half();
    try (NodeCluster cluster = NodeCluster.startOnVolumes(3, LoopVolume.FileSystem.EXT4, "")) {
      cluster.createTopic(TOPIC, List.of(1, 2, 3), Map.of("segment.bytes", "" + SEGMENT_BYTES));
      produceAcross(
          cluster,
          half,
          () -> {
            cluster.cutPower(true);
            cluster.startNodes(cluster.nodes());
          });
      assertEveryReplicaServes(cluster, half + half);
    }
  }

  private static String half() throws Exception {
    String license = Files.readString(Path.of("../LICENSE"));
    return license.repeat(2 * SEGMENT_BYTES / license.length()) + DELIMITER;
  }

  private void assertEveryReplicaServes(NodeCluster cluster, String text) throws Exception {
    Path expected = Files.writeString(directory.resolve("expected"), text);
    for (List<Integer> replicas : List.of(List.of(3, 1, 2), List.of(1, 2, 3), List.of(2, 3, 1))) {
      elect(cluster, replicas);
      assertThat(Files.mismatch(consume(cluster), expected))
          .as("the first wrong byte from broker %d", replicas.get(0))
          .isEqualTo(-1);
    }
  }

  /** One producer writes the text twice, and the fault strikes during the first copy. */
  private void produceAcross(NodeCluster cluster, String text, ClientLoop.Step fault)
      throws Exception {
    Path errors = directory.resolve("errors");
    // -E: it would otherwise exit when it has lost the only broker that it is connected to.
    Process producer =
        kcat(
                cluster,
                "-P",
                "-E",
                "-X",
                "enable.idempotence=true",
                "-X",
                "batch.size=65536",
                "-X",
                "reconnect.backoff.max.ms=500")
            .redirectErrorStream(true)
            .redirectOutput(errors.toFile())
            .start();
    try {
      try (var in = producer.outputWriter(UTF_8)) {
        in.write(text);
        in.flush();
        cluster.await("a second segment", () -> segments(cluster.node(1)).size() > 1);
        fault.run();
        in.write(text);
      }
      assertThat(producer.waitFor(90, TimeUnit.SECONDS)).as("kcat has ended").isTrue();
      assertThat(producer.exitValue()).as(Files.readString(errors)).isZero();
    } finally {
      producer.destroyForcibly();
    }
  }

  private Path consume(NodeCluster cluster) throws Exception {
    Ran read =
        Ran.of(kcat(cluster, "-C", "-o", "beginning", "-e", "-X", "fetch.wait.max.ms=10"), "");
    return Files.writeString(directory.resolve("read"), read.requireSuccess().out());
  }

  private static ProcessBuilder kcat(NodeCluster cluster, String... options) {
    List<String> command =
        new ArrayList<>(
            List.of("kcat", "-b", cluster.bootstrap(), "-t", TOPIC, "-p", "0", "-D", DELIMITER));
    command.addAll(List.of(options));
    return new ProcessBuilder(command);
  }

  private static List<Path> segments(NodeUnderTest node) throws Exception {
    try (Stream<Path> files = Files.list(node.files().resolve(PARTITION.toString()))) {
      return files.filter(file -> file.toString().endsWith(".log")).sorted().toList();
    }
  }

  private static void restart(NodeCluster cluster, int id) throws Exception {
    cluster.node(id).start();
    cluster.node(id).awaitReady();
    cluster.awaitInSync(TOPIC);
  }

  /** Makes the first of the replicas the leader. */
  private static void elect(NodeCluster cluster, List<Integer> replicas) throws Exception {
    cluster
        .admin()
        .alterPartitionReassignments(
            Map.of(PARTITION, Optional.of(new NewPartitionReassignment(replicas))))
        .all()
        .get();
    cluster.awaitInSync(TOPIC);
    cluster.admin().electLeaders(ElectionType.PREFERRED, Set.of(PARTITION)).partitions().get();
    cluster.awaitLeader(TOPIC, replicas.get(0));
  }
}
