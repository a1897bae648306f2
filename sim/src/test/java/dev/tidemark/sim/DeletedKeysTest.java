package dev.tidemark.sim;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogRead;
import dev.tidemark.log.manifest.ManifestFile;
import dev.tidemark.logdir.LogDirCheckpoint;
import dev.tidemark.replica.FetchHold;
import dev.tidemark.replica.PartitionFollower;
import dev.tidemark.virtual.DiskFaults;
import dev.tidemark.virtual.SeededRandomness;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

/** A deleted key stays deleted on every replica, wherever its log has been. */
class DeletedKeysTest {
  private static final int CONTROLLER_OF_TWO = 3;
  private static final int LARGE_BYTES = 50_000;

  private ClusterDriver cluster;
  private long timestampMs = 1_700_000_000_000L;

  @Test
  void afterAMoveBackToADirectoryThatHadACleanerOffset() throws Exception {
    cluster = new ClusterDriver(1, 2);
    cluster.addLogDirectory(1, new SeededRandomness(1));
    cluster.runForMs(20_000);
    create(List.of(1, 2));
    stop(2);
    List.of("a", "b", "c", "d", "e").forEach(key -> put(1, key, "old"));
    rollAndCompact(1);
    assertThat(log(1).compaction().cleanEndOffset()).isEqualTo(5);
    moveToOtherDirectory();

    stop(1);
    cluster.broker(2).start(); // an unclean election
    cluster.await(() -> cluster.leads(2, "t") && cluster.isUnfenced(2));
    put(2, "deleted", "v");
    put(2, "deleted", null);
    List.of("a", "b", "c", "d", "e").forEach(key -> put(2, key, "new"));
    startFirstBroker();
    moveToOtherDirectory();
    stop(1);
    startFirstBroker();
    rollAndCompact(2);
    rollAndCompact(2);

    assertThat(liveKeys(1)).containsExactly("a", "b", "c", "d", "e", "roll");
  }

  @Test
  void afterACopyFromTwoLeadersOfWhichOneHasRemovedTheTombstone() throws Exception {
    cluster = new ClusterDriver(1, 3, Map.of("replica.fetch.max.bytes", "1"));
    assertThat(
            cluster.configure(
                ConfigResource.Type.BROKER, "2", "log.cleaner.io.max.bytes.per.second", "1"))
        .isEqualTo(Errors.NONE);
    create(List.of(1, 2, 3));
    follower().hold(FetchHold.HELD);
    put(1, "deleted", "v");
    put(1, "deleted", null);
    put(1, "kept", "v");
    rollAndCompact(1);
    rollAndCompact(1);

    fetchOnce();
    assertThat(follower().marks().purgeMark().endOffset()).isEqualTo(2);
    elect(List.of(2, 1, 3));
    fetchFirstBatch();
    assertThat(liveKeys(3)).containsExactly("deleted");
    elect(List.of(1, 2, 3));
    follower().hold(FetchHold.NONE);
    cluster.await(() -> cluster.endOffset(3, "t") == cluster.endOffset(1, "t"));

    assertThat(liveKeys(3)).containsExactly("kept", "roll");
  }

  @Test
  void afterATruncationOfCleanAndDirtySegments() throws Exception {
    cluster = new ClusterDriver(1, 2);
    create(List.of(1, 2));
    stop(2);
    List.of("a", "b", "c", "d", "e").forEach(key -> put(1, key, "old"));
    rollAndCompact(1);
    pauseCleaner(1);
    put(1, "dirty", "v");
    rollAndCompact(1);
    put(1, "unsynced", "v");

    cluster.cut(1, 2);
    cluster.cut(1, CONTROLLER_OF_TWO);
    cluster.broker(2).start(); // an unclean election
    cluster.await(() -> cluster.leads(2, "t") && cluster.isUnfenced(2));
    put(2, "deleted", "v");
    put(2, "deleted", null);
    List.of("a", "b", "c", "d", "e").forEach(key -> put(2, key, "new"));
    rollAndCompact(2);
    put(2, "a", "newer");
    cluster.heal();
    cluster.await(() -> cluster.follows(1, "t", 2));
    var follower = (PartitionFollower) cluster.role(1, "t");
    follower.hold(FetchHold.HELD);
    cluster.runForMs(2_000);

    setCleanerBackoff(1, 1_000);

    follower.hold(FetchHold.NONE);
    cluster.runForMs(25_000);
    rollAndCompact(2);
    rollAndCompact(2);

    assertThat(liveKeys(1)).containsExactly("a", "b", "c", "d", "e", "roll");
  }

  @Test
  void afterACopyThatReplacesALogThatWasLostWithItsCheckpoint() throws Exception {
    cluster = new ClusterDriver(1, 2);
    create(List.of(2, 1));
    put(2, "deleted", "v");
    put(2, "deleted", null);
    rollAndCompact(2);
    assertThat(log(1).compaction().cleanEndOffset()).isEqualTo(2);
    pauseCleaner(1);
    stop(1);
    cluster.broker(1).metadataLogDir().delete("t-0");
    cluster.broker(1).metadataLogDir().delete(LogDirCheckpoint.FILE);

    startFirstBroker();
    stop(1);
    startFirstBroker();
    setCleanerBackoff(1, 1_000);
    rollAndCompact(2);
    rollAndCompact(2);

    assertThat(liveKeys(1)).containsExactly("roll");
  }

  @Test
  void afterAnAbsenceDuringWhichTheLeaderWasCopiedFromItsOwnCopy() throws Exception {
    cluster = new ClusterDriver(1, 3);
    create(List.of(1, 2, 3));
    put(1, "deleted", "v");
    stop(2);
    stop(3);
    put(1, "deleted", null);
    rollAndCompact(1);
    rollAndCompact(1);
    cluster.broker(2).start();
    cluster.await(() -> cluster.isr("t").size() == 2);
    stop(2);
    rollAndCompact(1);
    stop(1);
    cluster.broker(2).start(); // an unclean election
    cluster.await(() -> cluster.leads(2, "t") && cluster.isUnfenced(2));
    startFirstBroker();
    put(2, "kept", "v");
    stop(2);

    cluster.broker(3).start();
    cluster.await(() -> cluster.isUnfenced(3) && cluster.endOffset(3, "t") == 5);

    assertThat(liveKeys(3)).containsExactly("kept", "roll");
  }

  @Test
  void withoutASecondCopyFromALeaderThatEndsBelowItsPurgeMark() throws Exception {
    cluster = new ClusterDriver(1, 3, Map.of("replica.fetch.max.bytes", "1"));
    create(List.of(1, 2, 3));
    follower().hold(FetchHold.HELD);
    put(1, "kept", "v");
    for (int i = 0; i < 50; i++) {
      put(1, "deleted", null);
    }
    rollAndCompact(1);
    rollAndCompact(1);
    fetchFirstBatch();
    stop(2);
    stop(1);
    cluster.await(() -> cluster.leads(3, "t")); // an unclean election
    assertThat(cluster.role(3, "t").marks().purgeMark().endOffset()).isEqualTo(51);
    put(3, "a", "v");
    cluster.broker(1).start();
    cluster.broker(2).start();
    cluster.await(() -> cluster.isr("t").size() == 3);
    put(3, "b", "v");

    var lagging = (PartitionFollower) cluster.role(1, "t");
    int truncations = lagging.marks().generation();
    lagging.hold(FetchHold.HELD);
    put(3, "c", "v");
    lagging.hold(FetchHold.NONE);
    cluster.await(() -> cluster.isr("t").size() == 3);

    assertThat(lagging.marks().generation()).isEqualTo(truncations);
  }

  /** With a lower mark, this replica would let a third one keep the key once it leads. */
  @Test
  void becauseAPassOverTheOldLogLeavesTheMarkOfItsCopyAlone() throws Exception {
    cluster = new ClusterDriver(1, 3);
    create(List.of(1, 2, 3));
    cluster.configure(ConfigResource.Type.TOPIC, "t", "min.cleanable.dirty.ratio", "0");
    put(1, "early", null);
    rollAndCompact(1);
    put(1, "large", "v".repeat(LARGE_BYTES));
    put(1, "deleted", "v");
    timestampMs += 100_000;
    put(1, "roll", "v");
    cluster.await(() -> log(3).compaction().loaded().mark().compactedBelow() == 4);
    DiskFaults disk = cluster.broker(3).machine().disk().faults();
    disk.syncCost(bytes -> {
      if (bytes > LARGE_BYTES) { // the log is copied again while the cleaned segment syncs
        disk.syncCost(later -> {});
        follower().hold(FetchHold.HELD);
        put(1, "deleted", null);
        rollAndCompact(1);
        rollAndCompact(1);
        follower().hold(FetchHold.NONE);
        cluster.await(() -> cluster.isr("t").size() == 3);
      }
    });
    cluster.runForMs(15_000);
    cluster.runForMs(15_000);
    assertThat(follower().marks().purgeMark().endOffset()).isEqualTo(6);
    assertThat(cluster.isr("t")).hasSize(3);

    assertThat(ManifestFile.read(log(3).dir()).purged())
        .isEqualTo(ManifestFile.read(log(1).dir()).purged());
  }

  private void pauseCleaner(int broker) {
    setCleanerBackoff(broker, 86_400_000);
  }

  private void setCleanerBackoff(int broker, long backoffMs) {
    assertThat(
            cluster.configure(
                ConfigResource.Type.BROKER, "" + broker, "log.cleaner.backoff.ms", "" + backoffMs))
        .isEqualTo(Errors.NONE);
  }

  private void create(List<Integer> replicas) {
    cluster.create(
        "t",
        replicas,
        ("min.insync.replicas 1 unclean.leader.election.enable true cleanup.policy compact"
                + " segment.ms 60000 delete.retention.ms 10000 min.cleanable.dirty.ratio 0.01")
            .split(" "));
  }

  private void put(int broker, String key, String value) {
    var record =
        new SimpleRecord(
            timestampMs, key.getBytes(UTF_8), value == null ? null : value.getBytes(UTF_8));
    assertThat(cluster.produceAll(broker, "t", MemoryRecords.withRecords(Compression.NONE, record)))
        .isEqualTo(Errors.NONE);
  }

  private void rollAndCompact(int leader) {
    timestampMs += 100_000;
    put(leader, "roll", "v");
    cluster.runForMs(25_000);
  }

  private void moveToOtherDirectory() {
    boolean wasInData = cluster.hasDirectory(1, "t");
    cluster.move(1, "t", wasInData ? "/other" : "/data");
    cluster.await(() -> cluster.hasDirectory(1, "t") != wasInData && cluster.role(1, "t") != null);
    cluster.runForMs(11_000);
  }

  private void stop(int broker) {
    cluster.broker(broker).stop();
    cluster.await(cluster.broker(broker)::isStopped);
  }

  private void startFirstBroker() {
    cluster.broker(1).start();
    cluster.await(() -> cluster.isr("t").size() == 2);
  }

  private void elect(List<Integer> replicas) {
    cluster.reassign("t", replicas);
    cluster.runForMs(1_000);
    cluster.elect("t");
    int leader = replicas.get(0);
    cluster.await(() -> cluster.leads(leader, "t") && cluster.follows(3, "t", leader));
  }

  private PartitionFollower follower() {
    return (PartitionFollower) cluster.role(3, "t");
  }

  private void fetchOnce() {
    follower().hold(FetchHold.ONE_FETCH);
    cluster.runForMs(2_000);
  }

  private PartitionLog log(int broker) {
    return cluster.role(broker, "t").log();
  }

  private Set<String> liveKeys(int broker) throws Exception {
    PartitionLog log = log(broker);
    Set<String> keys = new TreeSet<>();
    for (long next = log.logStartOffset(); next < log.logEndOffset(); ) {
      LogRead read = log.read(next, 1 << 20, true, log.logEndOffset());
      for (Record record : MemoryRecords.readableRecords(read.copyAndRelease(1 << 20)).records()) {
        String key = UTF_8.decode(record.key()).toString();
        boolean _ = record.hasValue() ? keys.add(key) : keys.remove(key);
      }
      next = read.nextOffset();
    }
    return keys;
  }

  @Test
  void aReturningFollowerKeepsItsLogUntilItHasRepairedTheLeader() throws Exception {
    cluster = new ClusterDriver(1, 2);
    create(List.of(1, 2));
    List.of("precious", "second", "third", "deleted").forEach(key -> put(1, key, "v"));
    stop(2);
    put(1, "deleted", null);
    rollAndCompact(1);
    rollAndCompact(1);
    cluster
        .broker(1)
        .machine()
        .disk()
        .rot(log(1).dir().path() + "/00000000000000000000.log", 70, 1);

    cluster.broker(2).start();
    cluster.await(() -> cluster.isr("t").size() == 2);

    assertThat(liveKeys(1)).containsExactly("precious", "roll", "second", "third");
    assertThat(liveKeys(2)).containsExactly("precious", "roll", "second", "third");
  }

  @Test
  void aCopyStartsOverIfTheRecordsThatItsSourceWasCompactedWithAreLost() throws Exception {
    cluster = new ClusterDriver(1, 3, Map.of("replica.fetch.max.bytes", "1"));
    create(List.of(1, 2, 3));
    follower().hold(FetchHold.HELD);
    List.of("k", "a", "b").forEach(key -> put(1, key, "old"));
    stop(2);
    put(1, "k", "new");
    rollAndCompact(1);
    fetchFirstBatch();
    stop(3);
    stop(1);
    cluster.broker(2).start(); // an unclean election
    cluster.await(() -> cluster.leads(2, "t"));
    cluster.broker(3).start();
    cluster.await(() -> cluster.isr("t").contains(3));

    assertThat(liveKeys(3)).containsExactly("a", "b", "k");
  }

  /** A consumer that has just read the value there must still find the tombstone. */
  @Test
  void aReplicaThatCompactsLateKeepsTheTombstoneForItsRetention() throws Exception {
    cluster = new ClusterDriver(1, 2);
    create(List.of(1, 2));
    put(1, "deleted", "v");
    put(1, "deleted", null);
    stop(2);
    rollAndCompact(1);
    rollAndCompact(1);
    cluster.broker(2).start();
    cluster.await(() -> cluster.role(2, "t") != null && log(2).compaction().cleanEndOffset() > 0);
    long compactedMs = cluster.nowMs();

    cluster.await(() -> log(2).manifest().loaded().purged().endOffset() > 0);

    assertThat(cluster.nowMs() - compactedMs).isGreaterThanOrEqualTo(10_000);
  }

  @Test
  void aCopyThatLeadsRemovesExpiredTombstonesInItsFirstPass() throws Exception {
    cluster = new ClusterDriver(1, 2);
    create(List.of(1));
    put(1, "deleted", null);
    rollAndCompact(1);
    cluster.reassign("t", List.of(2));
    cluster.runForMs(20_000);
    rollAndCompact(2);

    assertThat(log(2).manifest().loaded().purged().endOffset()).isOne();
  }

  private void fetchFirstBatch() {
    for (int fetch = 0; fetch < 5 && cluster.endOffset(3, "t") == 0; fetch++) {
      fetchOnce();
    }
  }
}
