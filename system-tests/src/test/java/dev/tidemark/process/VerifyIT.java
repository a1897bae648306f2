package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.tidemark.cli.CommandUnderTest;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code verify} and the scrubber on three processes. */
@Tag("slow")
@Tag("commands")
class VerifyIT {
  private static final List<Integer> ALL = List.of(1, 2, 3);
  private static NodeCluster cluster;

  @BeforeAll
  static void start() throws Exception {
    cluster =
        NodeCluster.start(
            3,
            // Brokers would otherwise repair the difference that verify is to find.
            "tidemark.replica.compare.interval.ms=0\ntidemark.scrub.interval.ms=1000\ntidemark.scrub.bytes.per.second=50000000\nlog.cleaner.backoff.ms=100\nlog.retention.check.interval.ms=200\nbroker.session.timeout.ms=9000");
    cluster.awaitBrokers();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static KafkaProducer<String, String> producer() {
    return new KafkaProducer<>(
        Map.of("bootstrap.servers", cluster.bootstrap(), "linger.ms", "0"),
        new StringSerializer(),
        new StringSerializer());
  }

  private static JsonNode verify(String topic) throws IOException {
    return cluster.command("verify --format json " + topic).json().at("/partitions/0");
  }

  private static void createAndFill(String topic, int records, int bytes) throws Exception {
    cluster.createTopic(topic, ALL, Map.of("segment.bytes", "6000000"));
    try (var producer = producer()) {
      for (int i = 0; i < records; i++) {
        producer.send(new ProducerRecord<>(topic, "x".repeat(bytes))).get();
      }
    }
    cluster.await("all replicas", () -> verify(topic).get("comparedOffsets").asInt() == records);
  }

  private static Path segment(int broker, String topic) {
    return cluster.node(broker).dataDir().resolve(topic + "-0/00000000000000000000.log");
  }

  private static void write(int broker, String topic, long position, byte... bytes)
      throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(segment(broker, topic).toFile(), "rw")) {
      file.seek(position);
      file.write(bytes);
    }
  }

  @Test
  void theScrubberRepairsAnOldSegmentOnAllThreeBrokers() throws Exception {
    createAndFill("rot", 20, 400_000);
    byte[] intact = Files.readAllBytes(segment(1, "rot"));
    write(1, "rot", 5_000_000, new byte[500_000]);
    write(2, "rot", 100, (byte) 0);
    write(3, "rot", 2_100_000, (byte) 0);

    for (int broker : ALL) {
      cluster.await(
          "the repair",
          () ->
              ByteBuffer.wrap(Files.readAllBytes(segment(broker, "rot")))
                  .equals(ByteBuffer.wrap(intact)));
    }
    CommandUnderTest slow = cluster.command("verify rot --max-rate 10MB/s").requireSuccess();
    assertThat(slow.out()).containsPattern("rot-0 +ok +1,2,3 +0 to 19 +20 +0");
    assertThat(slow.err()).contains("0 of 1 partitions done");
  }

  @Test
  void damageOnAllReplicasShowsInVerifyAndDoctorUntilOneIsRestored() throws Exception {
    createAndFill("lost", 3, 100);
    for (int broker : ALL) {
      cluster.node(broker).freeze();
    }
    for (int broker : ALL) {
      write(broker, "lost", 100, (byte) 0);
    }
    for (int broker : ALL) {
      cluster.node(broker).thaw();
    }

    CommandUnderTest failed = cluster.command("verify lost");
    assertThat(failed.exitCode()).isOne();
    assertThat(failed.out()).containsPattern("damaged +2 +0 to 0 +checksum mismatch at position 0");
    CommandUnderTest doctor = cluster.command("doctor");
    assertThat(doctor.exitCode()).isOne();
    assertThat(doctor.out()).contains("Broker 3 has damage", "verify --partition 0 lost");

    write(2, "lost", 100, (byte) 'x');
    cluster.await("the repair", () -> !cluster.command("doctor").out().contains("has damage"));
    cluster.command("verify lost").requireSuccess();
  }

  @Test
  void aChangedBatchWithAValidCrcDiffers() throws Exception {
    createAndFill("edited", 1, 100);
    ForgedBatch.writeInto(segment(3, "edited"));

    cluster.await("the commit", () -> !verify("edited").get("problems").isEmpty());
    assertThat(verify("edited").at("/problems/0/detail").asText())
        .isEqualTo("checksums differ between [1, 2] and [3]");
  }

  @Test
  void writesRetentionAndCompactionRaiseNoAlarm() throws Exception {
    cluster.createTopic(
        "short", ALL, Map.of("internal.segment.bytes", "4096", "retention.bytes", "20000"));
    cluster.createTopic(
        "keyed",
        ALL,
        Map.of(
            "internal.segment.bytes",
            "4096",
            "cleanup.policy",
            "compact",
            "min.cleanable.dirty.ratio",
            "0.01",
            "delete.retention.ms",
            "100"));
    AtomicBoolean stopping = new AtomicBoolean();
    CompletableFuture<Void> load = CompletableFuture.runAsync(() -> writeUntil(stopping));
    try {
      int[] runs = {0};
      cluster.await(
          "10 runs, with retention and compaction",
          () -> {
            CommandUnderTest ran = cluster.command("verify keyed short --format json");
            assertThat(ran.exitCode()).as(ran.out() + ran.err()).isZero();
            return ++runs[0] >= 10
                && ran.json().at("/partitions/1/startOffset").asLong() > 0
                && cluster.logs().contains("Compacted keyed-0");
          });
    } finally {
      stopping.set(true);
    }
    load.get();
    assertThat(cluster.logs()).doesNotContain("keyed-0 is damaged", "short-0 is damaged");
  }

  private static void writeUntil(AtomicBoolean stopping) {
    try (var producer = producer()) {
      for (int i = 0; i < 1_000_000 && !stopping.get(); i++) {
        for (String topic : List.of("short", "keyed")) {
          String value = i % 5 == 0 ? null : "v".repeat(200);
          var _ = producer.send(new ProducerRecord<>(topic, "k" + i % 17, value));
        }
        if (i % 3 == 0) {
          producer.flush();
        }
      }
    }
  }
}
