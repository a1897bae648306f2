package dev.tidemark.sim;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.manifest.CompactionMark;
import dev.tidemark.maintenance.OverdueRemoval.Obstacle;
import dev.tidemark.protocol.batch.StoredRecords;
import dev.tidemark.replica.ReplicaRetention;
import dev.tidemark.sim.check.ReplicaLog;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When retention and compaction remove records, and when they must not. */
class RemovalsTest {
  private static final List<Integer> THREE = List.of(1, 2, 3);
  private static final int CONTROLLER = 4;
  private static final long DAY_MS = 86_400_000;
  private static final String MONTH_MS = "2592000000";
  private static final String CLEANER_RATE = "log.cleaner.io.max.bytes.per.second";

  /** A segment holds about this many of the records that {@link #put} writes. */
  private static final int PER_SEGMENT = 10;

  private final ClusterDriver cluster;

  RemovalsTest() throws IOException {
    cluster =
        new ClusterDriver(
            1,
            3,
            Map.of(
                "log.initial.task.delay.ms", "0",
                "log.retention.check.interval.ms", "1000",
                "log.cleaner.backoff.ms", "500",
                "tidemark.replica.compare.interval.ms", "2000"));
  }

  private void create(List<Integer> replicas, String configs) {
    cluster.create("t", replicas, ("internal.segment.bytes=1024 " + configs).split("[ =]", -1));
  }

  private void set(String key, String value) {
    assertThat(cluster.configure(ConfigResource.Type.TOPIC, "t", key, value))
        .isEqualTo(Errors.NONE);
    cluster.runForMs(50);
  }

  private void setCleanerRate(int broker, long bytesPerSecond) {
    assertThat(
            cluster.configure(
                ConfigResource.Type.BROKER, "" + broker, CLEANER_RATE, "" + bytesPerSecond))
        .isEqualTo(Errors.NONE);
  }

  private int leader() {
    return cluster.state("t").leader;
  }

  private long nowMs() {
    return cluster.broker(1).machine().clock().wallMs();
  }

  private void putAt(long timestampMs, String key) {
    var record = new SimpleRecord(timestampMs, "%8s".formatted(key).getBytes(UTF_8), new byte[24]);
    assertThat(
            cluster.produceAll(leader(), "t", MemoryRecords.withRecords(Compression.NONE, record)))
        .isEqualTo(Errors.NONE);
  }

  private void put(String key, int versions) {
    IntStream.range(0, versions).forEach(i -> putAt(nowMs(), key));
  }

  private PartitionLog log(int broker) {
    return requireNonNull(cluster.role(broker, "t")).log();
  }

  private CompactionMark markOf(int broker) {
    return log(broker).manifest().loaded().compaction().mark();
  }

  /** The offsets in a broker's files, also below the log start offset. */
  private List<Long> stored(int broker) throws IOException {
    return StoredRecords.of(ReplicaLog.read(cluster.broker(broker).logDirOf("t-0"), "t", 0))
        .stream()
        .map(StoredRecords.Stored::offset)
        .toList();
  }

  private void stop(int broker) {
    cluster.broker(broker).stop();
    cluster.await(cluster.broker(broker)::isStopped);
  }

  private void rejoin(int broker) {
    cluster.broker(broker).start();
    cluster.await(() -> cluster.broker(broker).isReady() && cluster.isr("t").contains(broker));
  }

  private void flipBit(int broker, int position) throws IOException {
    String directory = cluster.broker(broker).directoryOf("t-0").path();
    cluster
        .broker(broker)
        .machine()
        .disk()
        .rot(directory + "/" + FileNames.of(0, FileNames.LOG), position);
  }

  private void deleteRecordsBelow(long offset) {
    var leader = cluster.leader(leader(), "t");
    cluster.broker(leader()).onDataShard(() -> ReplicaRetention.expireBelow(leader, offset));
    cluster.runForMs(1_000);
  }

  @Test
  void aDeposedLeaderDecidesNoMarkByItsOutdatedLag() throws IOException {
    create(THREE, "cleanup.policy=compact min.compaction.lag.ms=30000");
    put("k", 12);
    List.of(2, 3, CONTROLLER).forEach(other -> cluster.cut(1, other));
    cluster.await(() -> cluster.leads(2, "t"));
    set("min.compaction.lag.ms", MONTH_MS);
    cluster.runForMs(35_000);
    cluster.heal();
    cluster.await(() -> cluster.isr("t").size() == 3);
    cluster.runForMs(3_000);

    for (int broker : THREE) {
      assertThat(markOf(broker)).isEqualTo(CompactionMark.NONE);
      assertThat(stored(broker)).hasSize(12);
    }
  }

  @Test
  void retentionAndCompactionContinueWithoutAController() throws IOException {
    create(THREE, "cleanup.policy=compact,delete retention.bytes=3000");
    put("first", 1);
    cluster.broker(CONTROLLER).kill();
    cluster.await(() -> !cluster.broker(1).insight().mayServe());
    for (int i = 0; i < 8 * PER_SEGMENT; i++) {
      var record = new SimpleRecord(nowMs(), ("key" + i).getBytes(UTF_8), new byte[24]);
      assertThat(cluster.produceAll(1, "t", MemoryRecords.withRecords(Compression.NONE, record)))
          .isEqualTo(Errors.NONE);
    }
    cluster.runForMs(5_000);

    for (int broker : THREE) {
      assertThat(log(broker).sizeInBytes()).isLessThan(5_100);
      assertThat(log(broker).compaction().cleanEndOffset()).isPositive();
    }
  }

  /** Broker 1 has applied a mark, and the pass of broker 2 is slow. */
  private void compactByMistake() {
    create(List.of(1, 2), "min.insync.replicas=1");
    setCleanerRate(2, 1 << 20);
    put("k", 3 * PER_SEGMENT + 1);
    set("cleanup.policy", "compact");
    cluster.await(() -> log(1).compaction().cleanEndOffset() > 0 && markOf(2).horizon() > 0);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRevertedPolicyCancelsWhatAReplicaHasNotApplied(boolean restarts) throws IOException {
    compactByMistake();
    set("cleanup.policy", "delete");
    if (restarts) {
      stop(2);
      rejoin(2);
    }
    cluster.runForMs(30_000);

    assertThat(stored(2)).hasSize(3 * PER_SEGMENT + 1);
    assertThat(cluster.isr("t")).hasSize(2);
    assertThat(cluster.snapshot(1).differences()).isEmpty();
  }

  @Test
  void aCanceledMarkIsAppliedOnlyOnceTheConfigAllowsItAgain() throws IOException {
    compactByMistake();
    set("cleanup.policy", "delete");
    set("min.compaction.lag.ms", MONTH_MS);
    set("cleanup.policy", "compact");
    cluster.runForMs(30_000);
    assertThat(stored(2)).hasSize(3 * PER_SEGMENT + 1);

    set("min.compaction.lag.ms", "0");
    cluster.runForMs(30_000);
    assertThat(stored(2)).isEqualTo(stored(1));
  }

  /** The marks advance faster than their last records age by the follower's clock. */
  @Test
  void aFollowerWhoseClockIsSlightlyBehindKeepsCompacting() throws IOException {
    create(THREE, "cleanup.policy=compact min.compaction.lag.ms=2000");
    cluster.broker(2).machine().clock().jumpWallMs(-8_000);
    for (int i = 0; i < 30; i++) {
      put("k", PER_SEGMENT);
      cluster.runForMs(1_000);
    }
    assertThat(stored(2)).hasSizeLessThan(15 * PER_SEGMENT);

    cluster.runForMs(15_000);
    assertThat(stored(2)).isEqualTo(stored(1));
    assertThat(cluster.snapshot(1).differences()).isEmpty();
  }

  @Test
  void aRaisedLagHoldsBackOnlyTheYoungSegmentsOfAMark() throws IOException {
    create(List.of(1, 2), "min.insync.replicas=1 retention.ms=-1");
    setCleanerRate(2, 1 << 20);
    IntStream.range(0, 2 * PER_SEGMENT).forEach(i -> putAt(nowMs() - 40 * DAY_MS, "k"));
    put("k", 2 * PER_SEGMENT);
    set("cleanup.policy", "compact");
    cluster.await(() -> markOf(2).horizon() > 0);
    set("min.compaction.lag.ms", MONTH_MS);
    cluster.runForMs(30_000);

    assertThat(stored(2)).doesNotContain(0L).filteredOn(offset -> offset >= 20).hasSize(20);
  }

  /** Its pass could not start, and would take the turn of the shard's other logs each time. */
  @Test
  void noMarkIsDueBehindOneThatTheLagHoldsBack() {
    create(List.of(1, 2), "min.insync.replicas=1 retention.ms=-1");
    setCleanerRate(2, 1 << 20);
    put("k", 1);
    IntStream.range(0, 2 * PER_SEGMENT).forEach(i -> putAt(nowMs() - 40 * DAY_MS, "k"));
    set("cleanup.policy", "compact");
    cluster.await(() -> markOf(2).horizon() > 0);
    set("min.compaction.lag.ms", MONTH_MS);
    cluster.reassign("t", List.of(2, 1));
    cluster.elect("t");
    IntStream.range(0, 5 * PER_SEGMENT).forEach(i -> putAt(nowMs() - 40 * DAY_MS, "k"));
    cluster.runForMs(20_000);

    assertThat(leader()).isEqualTo(2);
    assertThat(log(2).compaction().cleanEndOffset()).isZero();
    assertNothingOverdue();
  }

  /** Broker 3 gets a mark inside its active segment, so that its first one ends above the mark. */
  private long straddleTheMark(String configs) {
    cluster.create("t", THREE, ("segment.ms=5000 " + configs).split("[ =]", -1));
    put("first", 1);
    stop(3);
    IntStream.range(0, 40).forEach(i -> put("key" + i, 1));
    set("internal.segment.bytes", "1024");
    put("rolls", 1);
    set("internal.segment.bytes", "100000");
    cluster.await(() -> log(1).compaction().cleanEndOffset() > 0);
    put("after", 2);
    rejoin(3);
    cluster.await(() -> log(3).compaction().cleanEndOffset() > 0);
    return markOf(3).compactedBelow();
  }

  @ParameterizedTest
  @ValueSource(strings = {"min.cleanable.dirty.ratio=0.5", "max.compaction.lag.ms=3600000"})
  void anElectionCausesNoPass(String trigger) {
    long mark = straddleTheMark("cleanup.policy=compact " + trigger);

    cluster.reassign("t", List.of(3, 1, 2));
    cluster.elect("t");
    cluster.runForMs(3_000);

    assertThat(leader()).isEqualTo(3);
    assertThat(markOf(3).compactedBelow()).isEqualTo(mark);
  }

  @Test
  void aPassRemovesWhatIsBelowTheLogStartOffsetForGood() throws IOException {
    long mark = straddleTheMark("cleanup.policy=compact,delete min.cleanable.dirty.ratio=0.01");
    deleteRecordsBelow(mark);
    assertThat(stored(3)).contains(0L);

    cluster.runForMs(6_000);
    put("rolls", 1);
    cluster.await(() -> log(3).compaction().cleanEndOffset() > mark);
    cluster.runForMs(1_000);
    assertThat(stored(3)).isEqualTo(stored(1)).allMatch(offset -> offset >= mark);

    cluster.broker(3).kill();
    rejoin(3);
    assertThat(log(3).logStartOffset()).isEqualTo(mark);
    assertThat(stored(3)).isEqualTo(stored(1));
  }

  @Test
  void damageBelowTheLogStartOffsetDoesNotStopCompaction() throws IOException {
    create(THREE, "cleanup.policy=delete");
    put("k", 5);
    deleteRecordsBelow(3);
    flipBit(3, 90);
    set("cleanup.policy", "compact");
    put("k", 3 * PER_SEGMENT);
    cluster.runForMs(5_000);

    assertThat(stored(3)).isEqualTo(stored(1)).hasSizeLessThan(2 * PER_SEGMENT);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTimestampFarInTheFutureDoesNotStopCompaction(boolean isClean) throws IOException {
    create(THREE, "cleanup.policy=compact message.timestamp.after.max.ms=" + Long.MAX_VALUE);
    if (!isClean) {
      set("min.compaction.lag.ms", "2000");
    }
    putAt(nowMs() * 1000, "micros");
    put("k", PER_SEGMENT + 1);
    cluster.runForMs(3_000);
    set("min.compaction.lag.ms", "2000");
    put("k", 4 * PER_SEGMENT);
    cluster.runForMs(10_000);

    for (int broker : THREE) {
      assertThat(stored(broker)).contains(0L).hasSizeLessThan(2 * PER_SEGMENT);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLeadersDamageIsPatchedBeforeItsOnlyFollowerCompactsTheBatchAway(boolean isClean)
      throws IOException {
    create(List.of(1, 2), "cleanup.policy=compact min.insync.replicas=2");
    put("k", 1);
    for (int i = 0; i < (isClean ? PER_SEGMENT : 2); i++) {
      put("other" + i, 1);
    }
    cluster.runForMs(3_000);
    flipBit(1, 90);
    put("k", 3 * PER_SEGMENT);
    cluster.runForMs(70_000);

    assertThat(cluster.snapshot(1).damage()).isEmpty();
    assertThat(log(1).compaction().cleanEndOffset()).isGreaterThan(2 * PER_SEGMENT);
    assertThat(stored(1)).isEqualTo(stored(2)).doesNotContain(0L);
  }

  /** A new controller counts each clock as the slowest one until it has confirmed it. */
  @Test
  void aSlowClockStampsNoRecordWhileAControllerStarts() throws IOException {
    create(THREE, "message.timestamp.type=LogAppendTime");
    long startMs = nowMs();
    cluster.broker(1).machine().clock().jumpWallMs(-8 * DAY_MS);
    cluster.runForMs(5_000);
    cluster.broker(CONTROLLER).kill();
    cluster.broker(CONTROLLER).start();
    for (int i = 0; i < 40; i++) {
      var record = MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[24]));
      assertThat(cluster.produceAll(1, "t", record)).isEqualTo(Errors.NONE);
      cluster.runForMs(200);
    }

    assertThat(StoredRecords.of(ReplicaLog.read(cluster.broker(1).logDirOf("t-0"), "t", 0)))
        .hasSize(40)
        .allMatch(one -> one.timestampMs() >= startMs);
  }

  private void assertOverdue(int broker, boolean isCompaction, Obstacle obstacle) {
    cluster.runForMs(12_000);
    assertThat(cluster.snapshot(broker).overdue())
        .singleElement()
        .satisfies(one -> {
          assertThat(one.topic()).isEqualTo("t");
          assertThat(one.isCompaction()).isEqualTo(isCompaction);
          assertThat(one.obstacle()).isEqualTo(obstacle.name());
          assertThat(one.overdueMs()).isGreaterThan(5_000);
        });
  }

  private void assertNothingOverdue() {
    cluster.runForMs(3_000);
    assertThat(THREE).allMatch(id -> cluster.broker(id).insight().overdueRemovals().isEmpty());
  }

  @Test
  void aFailingCleanerIsOverdueUntilItsTopicIsNoLongerCompacted() throws IOException {
    create(List.of(1), "cleanup.policy=delete");
    put("k", 2 * PER_SEGMENT);
    flipBit(1, 90);
    set("cleanup.policy", "compact");
    assertOverdue(1, true, Obstacle.FAILURE);

    set("cleanup.policy", "delete");
    assertNothingOverdue();
  }

  @Test
  void aFollowersSlowCleanerIsOverdue() {
    create(THREE, "cleanup.policy=compact");
    setCleanerRate(2, 1);
    put("k", 2 * PER_SEGMENT);
    assertOverdue(2, true, Obstacle.CLEANER_BUSY);
  }

  @Test
  void anUnconfirmedLeadersRetentionIsOverdueUntilItsLeaseReturns() {
    create(List.of(1), "retention.ms=20000");
    put("k", 1);
    cluster.broker(CONTROLLER).kill();
    cluster.runForMs(20_000);
    assertOverdue(1, false, Obstacle.UNCONFIRMED_LEADER);

    cluster.broker(CONTROLLER).start();
    cluster.await(() -> log(1).sizeInBytes() == 0);
    assertNothingOverdue();
  }

  @Test
  void retentionThatWaitsForASlowClockIsOverdue() {
    create(THREE, "retention.ms=5000");
    put("k", 1);
    cluster.broker(1).machine().clock().jumpWallMs(-DAY_MS);
    cluster.runForMs(5_000);
    assertOverdue(1, false, Obstacle.SLOW_CLOCK);
  }

  @Test
  void retentionThatAFutureTimestampBlocksIsOverdue() {
    create(THREE, "retention.ms=1000 message.timestamp.after.max.ms=" + Long.MAX_VALUE);
    putAt(nowMs() * 1000, "micros");
    assertOverdue(1, false, Obstacle.FUTURE_TIMESTAMP);

    set("retention.ms", "-1");
    assertNothingOverdue();
  }
}
