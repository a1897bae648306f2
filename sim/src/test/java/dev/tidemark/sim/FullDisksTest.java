package dev.tidemark.sim;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.replica.PartitionFollower;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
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
        .map(
            one ->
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
        .flatMap(
            disks ->
                Stream.of(
                    Arguments.of(disks, -1, ""),
                    Arguments.of(disks, 1, ""),
                    Arguments.of(disks, -1, "flush.messages=1")));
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

  @Test
  void aFullDiskAloneDeletesNothing() {
    fill("930", 1, "");

    cluster.runForMs(60_000);

    assertThat(brokers)
        .allSatisfy(
            id ->
                assertThat(requireNonNull(cluster.role(id, "t")).log().logStartOffset()).isZero());
  }
}
