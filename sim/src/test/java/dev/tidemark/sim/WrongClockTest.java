package dev.tidemark.sim;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.replica.PartitionReplica;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One node's wrong wall clock deletes nothing. Records and offsets last seven days. */
class WrongClockTest {
  private static final long EIGHT_DAYS_MS = 8 * 86_400_000L;
  private static final List<Integer> ALL = List.of(1, 2, 3);
  private static final int CONTROLLER = 4;

  private final ClusterDriver cluster;

  WrongClockTest() throws IOException {
    cluster =
        new ClusterDriver(
            1,
            3,
            Map.of(
                "log.initial.task.delay.ms", "0",
                "log.retention.check.interval.ms", "1000",
                "log.cleaner.backoff.ms", "1000",
                "offsets.retention.minutes", "10080",
                "offsets.retention.check.interval.ms", "1000"));
  }

  private void jump(long ms, int... nodes) {
    for (int node : nodes) {
      cluster.broker(node).machine().clock().jumpWallMs(ms);
    }
    cluster.runForMs(10_000); // until every clock has been read twice more
  }

  private SimpleRecord record(String key, @Nullable String value) {
    return new SimpleRecord(
        cluster.broker(2).machine().clock().wallMs(),
        key.getBytes(UTF_8),
        value == null ? null : value.getBytes(UTF_8));
  }

  private void write(String key, @Nullable String value) {
    write(MemoryRecords.withRecords(Compression.NONE, record(key, value)));
  }

  private void write(MemoryRecords records) {
    assertThat(cluster.produceAll(1, "t", records)).isEqualTo(Errors.NONE);
  }

  private List<Long> logStarts() {
    return ALL.stream().map(id -> replica(id).log().logStartOffset()).toList();
  }

  private PartitionReplica replica(int id) {
    return requireNonNull(cluster.role(id, "t"));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3, CONTROLLER})
  void recordsExpireOnlyOnceMostClocksAgree(int wrong) {
    cluster.create("t", ALL);
    write("a", "v");

    jump(EIGHT_DAYS_MS, wrong);
    assertThat(ALL).allMatch(id -> (cluster.snapshot(id).clockSkewMs() != 0) == (id == wrong));
    assertThat(logStarts()).containsOnly(0L);

    jump(EIGHT_DAYS_MS, IntStream.of(1, 2, 3).filter(id -> id != wrong).toArray());
    assertThat(logStarts()).containsOnly(1L);
    assertThat(ALL).allMatch(id -> replica(id).log().sizeInBytes() == 0);
  }

  @Test
  void aSingleReplicaThatBootsWithAWrongClockKeepsItsRecordsAndProducers() {
    cluster.create("t", List.of(1));
    write(MemoryRecords.withIdempotentRecords(Compression.NONE, 7, (short) 0, 0, record("a", "v")));
    cluster.broker(1).kill();
    jump(EIGHT_DAYS_MS, 1);

    cluster.broker(1).start();
    cluster.runForMs(610_000); // producers expire every ten minutes

    assertThat(replica(1).log().logStartOffset()).isZero();
    assertThat(replica(1).log().producers().count()).isOne();
  }

  @ParameterizedTest
  @ValueSource(longs = {-660_000, EIGHT_DAYS_MS})
  void aLeaderWithAWrongClockDeletesWhatHasExpiredByBothClocks(long errorMs) {
    cluster.create("t", ALL);
    write("a", "v");
    commitOffset();
    jump(errorMs, 1);
    jump(EIGHT_DAYS_MS, 1, 2, 3, CONTROLLER);

    assertThat(cluster.snapshot(1).clockSkewMs()).isNotZero();
    assertThat(logStarts()).containsOnly(1L);
    assertThat(GroupFailoverTest.committedOnceLoaded(cluster, 1)).isEqualTo(-1L);
  }

  @Test
  void aLeaderWithASlowClockKeepsWhatHasNotExpiredByIt() {
    cluster.create("t", ALL);
    write("a", "v");
    commitOffset();
    jump(EIGHT_DAYS_MS, 2, 3, CONTROLLER);

    assertThat(logStarts()).containsOnly(0L);
    assertThat(GroupFailoverTest.committedOnceLoaded(cluster, 1)).isEqualTo(41L);
  }

  @Test
  void retentionBySizeContinues() {
    cluster.create("t", ALL, "retention.bytes", "0");
    jump(EIGHT_DAYS_MS, 1);
    write("a", "v");

    cluster.runForMs(5_000);

    assertThat(logStarts()).containsOnly(1L);
  }

  @Test
  void retentionContinuesUnderMinIsr() {
    cluster.create("t", ALL, "min.insync.replicas", "2");
    write("a", "v");
    cluster.broker(2).kill();
    cluster.broker(3).kill();
    cluster.runForMs(60_000);

    jump(EIGHT_DAYS_MS, 1, CONTROLLER);

    assertThat(replica(1).log().sizeInBytes()).isZero();
  }

  @Test
  void aDeposedLeaderDoesNotApplyItsOutdatedRetention() {
    cluster.create("t", ALL, "retention.ms", "30000");
    write("a", "v");
    cluster.cut(1, CONTROLLER);
    cluster.await(() -> cluster.leads(2, "t"));
    cluster.configure(ConfigResource.Type.TOPIC, "t", "retention.ms", "-1");

    cluster.runForMs(40_000);

    assertThat(logStarts()).containsOnly(0L);
  }

  @Test
  void tombstonesStay() throws IOException {
    cluster.create(
        "t", ALL, "cleanup.policy", "compact", "segment.ms", "1", "min.cleanable.dirty.ratio", "0");
    write("deleted", null);
    compact();

    jump(EIGHT_DAYS_MS, 3);
    compact();
    assertThat(replica(3).marks().purgeMark().endOffset()).isZero();

    jump(EIGHT_DAYS_MS, 1, 2, CONTROLLER);
    compact();
    assertThat(replica(3).marks().purgeMark().endOffset()).isOne();
  }

  private void compact() {
    for (int i = 0; i < 3; i++) {
      write("roll", "v");
      cluster.runForMs(7_000);
    }
  }

  private void commitOffset() {
    cluster.create(Topic.GROUP_METADATA_TOPIC_NAME, ALL, "cleanup.policy", "compact");
    GroupFailoverTest.commitOnceLoaded(cluster, 1, 41);
  }

  @Test
  void groupOffsetsExpireOnlyOnceMostClocksAgree() {
    cluster.create("t", ALL);
    commitOffset();

    jump(EIGHT_DAYS_MS, 1);
    assertThat(GroupFailoverTest.committedOnceLoaded(cluster, 1)).isEqualTo(41L);

    jump(EIGHT_DAYS_MS, 2, 3);
    assertThat(GroupFailoverTest.committedOnceLoaded(cluster, 1)).isEqualTo(-1L);
  }

  @Test
  void whatALateClockStampedDoesNotExpireWhenItIsCorrected() {
    cluster.create("t", ALL, "message.timestamp.type", "LogAppendTime");
    jump(-EIGHT_DAYS_MS, 1);
    write("a", "v");
    commitOffset();

    jump(EIGHT_DAYS_MS, 1);

    assertThat(logStarts()).containsOnly(0L);
    assertThat(GroupFailoverTest.committedOnceLoaded(cluster, 1)).isEqualTo(41L);
  }
}
