package dev.tidemark.sim;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.manifest.CompactionMark;
import dev.tidemark.log.manifest.ManifestFile;
import dev.tidemark.logdir.LogDirCheckpoint;
import dev.tidemark.protocol.batch.StoredRecords;
import dev.tidemark.replica.FetchHold;
import dev.tidemark.replica.PartitionFollower;
import dev.tidemark.replica.ReplicaRetention;
import dev.tidemark.sim.check.ReplicaLog;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compaction marks and manifests in complete clusters. */
class LeaderCompactionTest {
  private static final List<Integer> THREE = List.of(1, 2, 3);

  private ClusterDriver cluster;

  private void start(int brokers, List<Integer> replicas, String policy) throws IOException {
    cluster =
        new ClusterDriver(
            1,
            brokers,
            Map.of(
                "log.cleaner.backoff.ms",
                "500",
                "replica.fetch.max.bytes",
                "1",
                "tidemark.replica.compare.interval.ms",
                "2000",
                "tidemark.scrub.interval.ms",
                "10000"));
    cluster.create(
        "t",
        replicas,
        ("min.insync.replicas 1 internal.segment.bytes 1024 retention.ms -1 delete.retention.ms 3000 min.cleanable.dirty.ratio 0.01 cleanup.policy "
                + policy)
            .split(" "));
  }

  private int leader() {
    cluster.await(
        () -> cluster.state("t").hasLeader() && cluster.leads(cluster.state("t").leader, "t"));
    return cluster.state("t").leader;
  }

  private void put(String key, String value) {
    var record =
        new SimpleRecord(
            1,
            key == null ? null : key.getBytes(UTF_8),
            value == null ? null : value.getBytes(UTF_8));
    assertThat(
            cluster.produceAll(leader(), "t", MemoryRecords.withRecords(Compression.NONE, record)))
        .isEqualTo(Errors.NONE);
  }

  /** Fills a segment, and waits for longer than tombstones stay. */
  private void putAndCompact(String prefix) {
    IntStream.range(0, 16).forEach(i -> put(prefix + i, "v"));
    cluster.runForMs(4_000);
  }

  private void stop(int broker) {
    cluster.broker(broker).stop();
    cluster.await(cluster.broker(broker)::isStopped);
  }

  private void rejoin(int broker) {
    cluster.broker(broker).start();
    cluster.await(() -> cluster.broker(broker).isReady() && cluster.isr("t").contains(broker));
  }

  private void configure(int broker, String key, long value) {
    assertThat(cluster.configure(ConfigResource.Type.BROKER, "" + broker, key, "" + value))
        .isEqualTo(Errors.NONE);
  }

  private PartitionLog log(int broker) {
    return cluster.role(broker, "t").log();
  }

  private CompactionMark markOf(int broker) {
    return log(broker).manifest().loaded().compaction().mark();
  }

  private List<Long> offsetsOf(int broker) throws IOException {
    return StoredRecords.of(ReplicaLog.read(cluster.broker(broker).logDirOf("t-0"), "t", 0))
        .stream()
        .map(StoredRecords.Stored::offset)
        .toList();
  }

  private void assertEqualReplicas() throws IOException {
    assertThat(cluster.isr("t")).hasSize(cluster.state("t").replicas.length);
    for (int broker : cluster.isr("t")) {
      assertThat(markOf(broker)).isEqualTo(markOf(leader()));
      assertThat(offsetsOf(broker)).isEqualTo(offsetsOf(leader()));
      assertThat(cluster.snapshot(broker).differences()).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void replicasReachEqualRecordsAcrossAbsencesAndLeaderChanges(long seed) throws IOException {
    Random random = new Random(seed);
    start(3, THREE, "compact");
    configure(2, "log.cleaner.io.max.bytes.per.second", 50 << 20);
    for (int round = 0; round < 6; round++) {
      int absent = random.nextBoolean() ? leader() : 1 + random.nextInt(3);
      stop(absent);
      for (int i = random.nextInt(80); i > 0; i--) {
        put("k" + random.nextInt(40), random.nextInt(4) == 0 ? null : "v");
        cluster.runForMs(random.nextInt(200));
      }
      rejoin(absent);
      cluster.runForMs(6_000);
      assertEqualReplicas();
    }
    assertThat(markOf(1).purgedBelow()).isPositive();
  }

  @Test
  void aCopyContinuesAtEachNewLeader() throws IOException {
    start(4, THREE, "compact");
    putAndCompact("a");
    put("a1", null);
    List.of("b", "c").forEach(this::putAndCompact);
    assertThat(cluster.role(1, "t").marks().purgeMark().endOffset()).isEqualTo(17);
    cluster.reassign("t", List.of(1, 2, 3, 4));
    cluster.await(() -> cluster.follows(4, "t", 1) && cluster.endOffset(4, "t") > 0);
    var copy = (PartitionFollower) cluster.role(4, "t");

    for (int restarts = 0; restarts < 3; restarts++) {
      copy.hold(FetchHold.HELD);
      long copied = cluster.endOffset(4, "t");
      assertThat(copied).isLessThan(17);
      int old = leader();
      stop(old);
      rejoin(old);
      copy.hold(FetchHold.NONE);
      cluster.await(() -> cluster.endOffset(4, "t") != copied);
      assertThat(cluster.endOffset(4, "t")).isGreaterThan(copied);
    }
    cluster.runForMs(5_000);
    assertEqualReplicas();
  }

  @Test
  void aFollowerKeepsTheRecordsOfAPolicyThatWasRevertedDuringItsAbsence() throws IOException {
    start(3, List.of(1, 2), "delete");
    put("first", "v");
    put(null, "keyless");
    putAndCompact("a");
    stop(2);
    for (String policy : List.of("compact", "delete")) {
      cluster.configure(ConfigResource.Type.TOPIC, "t", "cleanup.policy", policy);
      cluster.runForMs(2_000);
    }

    rejoin(2);
    cluster.reassign("t", THREE);
    cluster.runForMs(40_000);

    assertThat(offsetsOf(1)).doesNotContain(1L);
    assertThat(offsetsOf(2)).contains(1L);
    assertThat(cluster.isr("t")).hasSize(3);
    assertThat(cluster.snapshot(1).differences()).isEmpty();
    assertThat(cluster.role(3, "t").marks().copied().endOffset()).as("is confirmed").isZero();
  }

  @Test
  void aFollowerWithAStalledCleanerJoinsAndDoesNotStopCompaction() throws IOException {
    start(2, List.of(1, 2), "compact");
    configure(2, "log.cleaner.io.max.bytes.per.second", 1);
    putAndCompact("a");
    stop(2);
    List.of("a", "a").forEach(this::putAndCompact);
    long startMs = cluster.nowMs();
    rejoin(2);
    assertThat(cluster.nowMs() - startMs).isLessThan(10_000);

    for (int round = 0; round < 3; round++) {
      long end = cluster.endOffset(1, "t");
      putAndCompact("a");
      cluster.runForMs(130_000);
      assertThat(log(1).compaction().cleanEndOffset()).isGreaterThanOrEqualTo(end);
    }
    assertThat(cluster.snapshot(1).differences()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDamagedOrDeletedManifestLosesNoRecord(boolean isDeleted) throws IOException {
    start(2, List.of(1, 2), "compact");
    put("gone", null);
    List.of("a", "a", "b").forEach(this::putAndCompact);
    List<Long> before = offsetsOf(1);
    List.of(2, 1).forEach(this::stop);
    Directory dir = cluster.broker(1).directoryOf("t-0");
    if (isDeleted) {
      dir.delete(ManifestFile.NAME);
    } else {
      cluster.broker(1).machine().disk().rot(dir.path() + "/" + ManifestFile.NAME, 8);
    }

    cluster.broker(1).start();
    rejoin(2);
    cluster.runForMs(20_000);

    assertThat(offsetsOf(1)).isEqualTo(before);
    assertEqualReplicas();
  }

  /** A directory that was moved by hand has no checkpoint entry either. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void deletedRecordsStayDeletedWithoutTheCheckpoint(boolean isKilled) throws IOException {
    start(1, List.of(1), "delete");
    List.of("secret", "public").forEach(key -> put(key, "v"));
    var leader = cluster.leader(1, "t");
    cluster.broker(1).dataShards().get(0).execute(() -> ReplicaRetention.expireBelow(leader, 1));
    cluster.runForMs(1_000);
    if (isKilled) {
      cluster.broker(1).kill();
    } else {
      stop(1);
    }
    cluster.broker(1).metadataLogDir().delete(LogDirCheckpoint.FILE);

    rejoin(1);

    assertThat(log(leader()).logStartOffset()).isOne();
  }
}
