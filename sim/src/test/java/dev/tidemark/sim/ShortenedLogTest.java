package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * A log that opens shorter than its checkpoint gets other records at the lost offsets. The old
 * checkpoint must not apply to them after the next crash.
 */
class ShortenedLogTest {
  private static final long CHECKPOINTED_MS = 61_000;

  private ClusterDriver cluster;
  private ClusterNode node;

  @BeforeEach
  void commitAndCheckpoint() throws IOException {
    cluster =
        new ClusterDriver(1, 2, Map.of("replica.high.watermark.checkpoint.interval.ms", "60000"));
    node = cluster.broker(1);
    cluster.create(
        "t",
        List.of(1, 2),
        "min.insync.replicas",
        "2",
        "unclean.leader.election.enable",
        "true",
        "flush.messages",
        ClusterDriver.UNSYNCED);
    assertThat(cluster.produceAll(1, "t", "a", "b", "c")).isEqualTo(Errors.NONE);
    cluster.runForMs(CHECKPOINTED_MS);
    cluster.broker(2).kill();
    cluster.await(() -> cluster.isr("t").size() == 1);
  }

  @Test
  void afterAPowerLoss() throws IOException {
    node.powerLoss();
    truncateSegment(0);
    node.start();
    cluster.disconnect(1);

    assertThatANewRecordStaysUncommitted();
  }

  @Test
  void afterAFailedAppend() throws IOException {
    failAnAppend();
    truncateSegment(0);

    assertThatANewRecordStaysUncommitted();
  }

  @Test
  void theOldSummaryDoesNotApplyToANewBatchOfTheSameSize() throws IOException {
    long committedBytes = cluster.role(1, "t").log().sizeInBytes();
    assertThat(cluster.awaitResult(cluster.produce(1, "t", 1, 1_000, "old")))
        .isEqualTo(Errors.NONE);
    cluster.runForMs(CHECKPOINTED_MS);
    failAnAppend();
    truncateSegment(committedBytes);
    cluster.await(() -> cluster.leads(1, "t") && cluster.endOffset(1, "t") == 3);

    appendAndRestart();

    assertThat(cluster.role(1, "t").log().epochs().epochForOffset(3)).isPositive();
  }

  private void failAnAppend() {
    node.machine().denyAccess(path -> path.contains("/t-0"));
    assertThat(cluster.awaitResult(cluster.produce(1, "t", 1, 1_000, "d")))
        .isEqualTo(Errors.KAFKA_STORAGE_ERROR);
    node.machine().denyAccess(path -> false);
  }

  private void appendAndRestart() {
    assertThat(cluster.awaitResult(cluster.produce(1, "t", 1, 1_000, "new")))
        .isEqualTo(Errors.NONE);
    node.kill();
    node.start();
    cluster.await(() -> cluster.leads(1, "t"));
  }

  private void assertThatANewRecordStaysUncommitted() throws IOException {
    cluster.await(() -> cluster.leads(1, "t") && cluster.endOffset(1, "t") == 0);

    appendAndRestart();

    assertThat(cluster.endOffset(1, "t")).isOne();
    assertThat(cluster.highWatermark(1, "t")).isZero();
  }

  private void truncateSegment(long bytes) throws IOException {
    Directory partition = node.metadataLogDir().directory("t-0");
    try (var segment = partition.open("00000000000000000000.log", Directory.OpenMode.READ_WRITE)) {
      segment.truncate(bytes);
    }
  }
}
