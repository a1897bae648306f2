package dev.tidemark.sim;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.replica.PartitionFollower;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** All disks fill while all records are in the active segment, and deleting records frees them. */
class FullDisksTest {
  private static final String UNSYNCED = "flush.messages=" + Long.MAX_VALUE;
  private static final int BATCH_BYTES = 100_000;
  private static final int FREE_BYTES = 4_000_000;

  private final ClusterDriver cluster;
  private List<Integer> brokers = List.of();

  FullDisksTest() throws IOException {
    cluster =
        new ClusterDriver(
            1,
            3,
            Map.of(
                "log.retention.check.interval.ms",
                "3000",
                "log.segment.delete.delay.ms",
                "1000",
                "tidemark.journal.bytes",
                "0"));
  }

  /** {@code extraBatches} says for each broker how many more batches fit on its disk. */
  private void fill(String extraBatches, int acks, String config) {
    brokers = IntStream.rangeClosed(1, extraBatches.length()).boxed().toList();
    cluster.create("t", brokers, ("min.insync.replicas=2 " + config).strip().split("[ =]", -1));
    for (int id : brokers) {
      long extraBytes = (extraBatches.charAt(id - 1) - '0') * (long) BATCH_BYTES;
      cluster
          .faults(id)
          .capacityBytes(cluster.broker(id).machine().disk().usedBytes() + FREE_BYTES + extraBytes);
      cluster.faults(id).reserveBytes(1 << 20);
    }
    for (int round = 0; round < 15; round++) {
      for (int i = 0; i < 7 && cluster.state("t").hasLeader(); i++) {
        cluster.produce(cluster.state("t").leader, "t", acks, 1_000, "x".repeat(BATCH_BYTES));
      }
      cluster.runForMs(2_000);
    }
    assertThat(write()).isNotEqualTo(Errors.NONE);
  }

  private @Nullable Object write() {
    cluster.await(() -> cluster.state("t").hasLeader());
    int leader = cluster.state("t").leader;

    return cluster.produceAll(
        leader,
        "t",
        MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[BATCH_BYTES])));
  }

  private void expireAndExpectWrites() {
    cluster.configure(ConfigResource.Type.TOPIC, "t", "retention.ms", "1000");
    cluster.runForMs(100_000);

    assertThat(brokers)
        .as(this::describe)
        .allMatch(id -> cluster.broker(id).machine().disk().usedBytes() < FREE_BYTES / 2);
    assertThat(cluster.isr("t")).containsExactlyInAnyOrderElementsOf(brokers);
    assertThat(write()).isEqualTo(Errors.NONE);
    assertThat(cluster.cluster().failures()).isEmpty();
  }

  private String describe() {
    return brokers.stream()
        .map(id -> cluster.role(id, "t"))
        .map(one ->
            one == null
                ? "offline"
                : "%s: start %d, HW %d, LEO %d, %s"
                    .formatted(
                        one instanceof PartitionFollower follower ? follower.step() : "leader",
                        one.log().logStartOffset(),
                        one.highWatermark(),
                        one.log().logEndOffset(),
                        one.log().failure()))
        .collect(Collectors.joining("\n", "ISR " + cluster.isr("t") + "\n", ""));
  }

  static Stream<Arguments> cases() {
    return Stream.of("0", "30", "000", "210", "930", "039", "303")
        .flatMap(disks ->
            Stream.of(
                Arguments.of(disks, -1, ""),
                Arguments.of(disks, 1, ""),
                Arguments.of(disks, -1, UNSYNCED)));
  }

  @ParameterizedTest
  @MethodSource("cases")
  @CsvSource({
    "000, -1, tidemark.commit.slack=1",
    "930, -1, tidemark.commit.slack=1",
    "039, 1, tidemark.commit.slack=1"
  })
  void loweringRetentionFreesEveryDisk(String extraBatches, int acks, String config) {
    fill(extraBatches, acks, config);

    expireAndExpectWrites();
  }

  @ParameterizedTest
  @ValueSource(strings = {"000", "930", "039"})
  void alsoAfterARestartOnTheFullDisks(String extraBatches) {
    fill(extraBatches, 1, "");
    brokers.forEach(id -> cluster.broker(id).kill());
    brokers.forEach(id -> cluster.broker(id).start());
    cluster.runForMs(20_000);

    expireAndExpectWrites();
  }

  @ParameterizedTest
  @CsvSource({"30, -1, ''", "30, -1, " + UNSYNCED, "900, 1, ''"})
  void aLeaderThatHasReopenedItsLogStillReportsTheLatestOffset(
      String extraBatches, int acks, String config) {
    fill(extraBatches, acks, config);

    var leader = cluster.leader(1, "t");
    assertThat(leader.highWatermark()).isLessThan(leader.epochStartOffset());
    assertThat(leader.checkLatestOffset()).isEqualTo(Errors.NONE);
    assertThat(brokers).allMatch(id -> cluster.highWatermark(id, "t") <= leader.highWatermark());
  }

  @Test
  void anotherLeaderDoesNotReportALowerOffsetThanItsPredecessor() {
    fill("210", -1, UNSYNCED);

    var leader = cluster.leader(cluster.state("t").leader, "t");
    assertThat(leader.highWatermark()).isLessThan(cluster.highWatermark(1, "t"));
    assertThat(leader.checkLatestOffset()).isEqualTo(Errors.OFFSET_NOT_AVAILABLE);
  }

  @Test
  void aFullDiskAloneDeletesNothing() {
    fill("930", 1, "");

    cluster.runForMs(60_000);

    assertThat(brokers)
        .allSatisfy(id ->
            assertThat(requireNonNull(cluster.role(id, "t")).log().logStartOffset()).isZero());
  }

  @Test
  void fullFollowersKeepCommittedRecordsThatWouldLackCopies() {
    brokers = List.of(1, 2, 3);
    cluster.create("t", brokers, "min.insync.replicas", "2");
    IntStream.range(0, 10).forEach(i -> assertThat(write()).isEqualTo(Errors.NONE));
    var partition = new DeleteRecordsPartition().setOffset(7);
    var topic = new DeleteRecordsTopic().setName("t").setPartitions(List.of(partition));
    cluster
        .cluster()
        .tryCall(
            1,
            ApiKeys.DELETE_RECORDS,
            2,
            new DeleteRecordsRequestData().setTimeoutMs(1_000).setTopics(List.of(topic)));
    for (int id : List.of(2, 3)) {
      cluster.faults(id).capacityBytes(cluster.broker(id).machine().disk().usedBytes());
      cluster.faults(id).reserveBytes(1 << 20);
    }

    assertThat(write()).isNotEqualTo(Errors.NONE);
    cluster.runForMs(30_000);

    assertThat(brokers)
        .as(this::describe)
        .allMatch(id -> log(id).logStartOffset() == 7 && log(id).logEndOffset() >= 10);
  }

  @Test
  void followersFreeAPurgedSegmentAlthoughWritesFollowAtOnce() {
    brokers = List.of(1, 2, 3);
    cluster.create("t", brokers);
    IntStream.range(0, 20).forEach(i -> assertThat(write()).isEqualTo(Errors.NONE));
    cluster.configure(ConfigResource.Type.TOPIC, "t", "retention.bytes", "0");
    cluster.await(() -> log(1).sizeInBytes() == 0);

    assertThat(write()).isEqualTo(Errors.NONE);
    cluster.configure(ConfigResource.Type.TOPIC, "t", "retention.bytes", "-1");
    cluster.runForMs(1_000);

    assertThat(brokers).allMatch(id -> log(id).sizeInBytes() < 2 * BATCH_BYTES);
  }

  @Test
  void aFullDiskIsFreedWithoutAControllerAlsoOfIdleTopics() {
    cluster.create("idle", List.of(1), "retention.ms", "50000");
    cluster.awaitResult(cluster.produce(1, "idle", -1, 1_000, "old"));
    fill("0", -1, "");
    cluster.broker(4).kill();
    assertThat(cluster.leader(1, "idle").log().sizeInBytes()).isPositive();

    cluster.runForMs(40_000);

    assertThat(cluster.leader(1, "idle").log().sizeInBytes()).isZero();
  }

  private PartitionLog log(int id) {
    return requireNonNull(cluster.role(id, "t")).log();
  }
}
