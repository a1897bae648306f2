package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.server.s3.SeaweedFs;
import dev.tidemark.testing.Needed;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A topic five times the size of its disks, which are real file systems of 96 MiB. */
@Tag("slow")
@Tag("tiering")
class TieredVolumesIT {
  private static final String TOPIC = "large";
  private static final TopicPartition PARTITION = new TopicPartition(TOPIC, 0);
  private static final int RECORD_BYTES = 16 << 10;
  private static final int RECORDS_PER_STEP = 512; // 8 MiB
  private static final int STEPS = 5 * 96 / 8 + 1;

  private final Random random = new Random(1);
  private final MessageDigest written = sha256();
  private NodeCluster cluster;

  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void isReadBackWholeAfterLeaderKillsAPowerCutAndAnOutageOfTheStore(@TempDir Path dir)
      throws Exception {
    Needed.program("kcat");
    try (SeaweedFs store = SeaweedFs.start(dir);
        NodeCluster started =
            NodeCluster.startOnVolumes(3, LoopVolume.FileSystem.EXT4, configs(store))) {
      cluster = started;
      cluster.createTopic(
          TOPIC,
          List.of(1, 2, 3),
          Map.of(
              "remote.storage.enable", "true",
              "segment.bytes", "4194304",
              "local.retention.bytes", "8388608",
              "file.delete.delay.ms", "0"));
      write(store);

      assertThat(readBack(dir)).isEqualTo(HexFormat.of().formatHex(written.digest()));
    }
  }

  private static String configs(SeaweedFs store) throws Exception {
    return TieredCluster.configs(store, "large") + "tidemark.remote.object.bytes=4194304\n";
  }

  private void write(SeaweedFs store) throws Exception {
    Map<String, Object> config =
        Map.of("bootstrap.servers", cluster.bootstrap(), "batch.size", 256 << 10);
    try (var producer =
        new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
      for (int step = 1; step <= STEPS; step++) {
        if (step == 40) {
          store.freeze();
        }
        List<Future<?>> sent = new ArrayList<>();
        for (int i = 0; i < RECORDS_PER_STEP; i++) {
          sent.add(producer.send(new ProducerRecord<>(TOPIC, nextValue())));
        }
        sent.get(RECORDS_PER_STEP / 4).get(); // the faults meet records in flight
        disturb(step);
        for (Future<?> one : sent) {
          one.get();
        }
        if (step == 42) {
          assertThat(localStart()).isLessThanOrEqualTo(39L * RECORDS_PER_STEP);
          store.thaw();
        }
        if (step < 40 || step >= 42) {
          long due = (step - 3L) * RECORDS_PER_STEP;
          cluster.await("free space", () -> localStart() >= due);
        }
      }
    }
  }

  private void disturb(int step) throws Exception {
    if (step == 30) {
      cluster.cutPower(true);
      cluster.startNodes(cluster.nodes());
      cluster.awaitInSync(TOPIC);
    } else if (step == 10 || step == 20 || step == 41) {
      NodeUnderTest leader =
          cluster.node(cluster.describe(TOPIC).partitions().get(0).leader().id());
      leader.kill();
      cluster.startNodes(List.of(leader));
      cluster.awaitInSync(TOPIC);
    }
  }

  private byte[] nextValue() {
    byte[] value = new byte[RECORD_BYTES];
    random.nextBytes(value);
    written.update(value);
    return value;
  }

  private long localStart() throws Exception {
    var query = Map.of(PARTITION, OffsetSpec.earliestLocal());
    return cluster.admin().listOffsets(query).partitionResult(PARTITION).get().offset();
  }

  /** The digest of all values, as librdkafka delivers them. */
  private String readBack(Path dir) throws Exception {
    Path errors = dir.resolve("kcat.err");
    Process kcat =
        new ProcessBuilder(
                "kcat",
                "-b",
                cluster.bootstrap(),
                "-C",
                "-t",
                TOPIC,
                "-o",
                "beginning",
                "-e",
                "-f",
                "%s",
                "-X",
                "check.crcs=true")
            .redirectError(errors.toFile())
            .start();
    MessageDigest read = sha256();
    try (InputStream values = new DigestInputStream(kcat.getInputStream(), read)) {
      assertThat(values.transferTo(OutputStream.nullOutputStream()))
          .isEqualTo((long) STEPS * RECORDS_PER_STEP * RECORD_BYTES);
      assertThat(kcat.waitFor()).as(Files.readString(errors)).isZero();
    } finally {
      kcat.destroyForcibly();
    }
    return HexFormat.of().formatHex(read.digest());
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }
}
