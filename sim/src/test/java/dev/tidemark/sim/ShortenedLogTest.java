package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * A log that opens below its checkpointed high watermark gets other records at those offsets. They
 * must not count as committed after the next crash.
 */
class ShortenedLogTest {
  private static final long CHECKPOINTED_MS = 11_000;

  private ClusterDriver cluster;
  private ClusterNode node;

  @BeforeEach
  void commitAndCheckpoint() throws IOException {
    cluster = new ClusterDriver(1, 2);
    node = cluster.broker(1);
    cluster.create(
        "t", List.of(1, 2), "min.insync.replicas", "2", "unclean.leader.election.enable", "true");
    assertThat(cluster.produceAll(1, "t", "a", "b", "c")).isEqualTo(Errors.NONE);
    cluster.runForMs(CHECKPOINTED_MS);
    cluster.broker(2).kill();
    cluster.await(() -> cluster.isr("t").size() == 1);
  }

  @Test
  void afterAPowerLoss() throws IOException {
    node.powerLoss();
    emptySegment();
    node.start();
    cluster.disconnect(1);

    assertThatANewRecordStaysUncommitted();
  }

  @Test
  void afterAFailedAppend() throws IOException {
    node.machine().denyAccess(path -> path.contains("/t-0"));
    assertThat(cluster.awaitResult(cluster.produce(1, "t", 1, 1_000, "d")))
        .isEqualTo(Errors.KAFKA_STORAGE_ERROR);
    node.machine().denyAccess(path -> false);
    emptySegment();

    assertThatANewRecordStaysUncommitted();
  }

  private void assertThatANewRecordStaysUncommitted() throws IOException {
    cluster.await(() -> cluster.leads(1, "t") && cluster.endOffset(1, "t") == 0);
    assertThat(cluster.awaitResult(cluster.produce(1, "t", 1, 1_000, "new")))
        .isEqualTo(Errors.NONE);

    node.kill();
    node.start();
    cluster.await(() -> cluster.leads(1, "t"));

    assertThat(cluster.endOffset(1, "t")).isOne();
    assertThat(cluster.highWatermark(1, "t")).isZero();
  }

  private void emptySegment() throws IOException {
    Directory partition = node.metadataLogDir().directory("t-0");
    try (var segment = partition.open("00000000000000000000.log", Directory.OpenMode.READ_WRITE)) {
      segment.truncate(0);
    }
  }
}
