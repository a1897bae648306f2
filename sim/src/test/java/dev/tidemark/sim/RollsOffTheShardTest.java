package dev.tidemark.sim;

import static org.apache.kafka.common.internals.Topic.GROUP_METADATA_TOPIC_NAME;
import static org.apache.kafka.common.internals.Topic.TRANSACTION_STATE_TOPIC_NAME;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.virtual.ExceptionTrap;
import dev.tidemark.virtual.PortCall;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** No kind of writer makes the data shard create the files of a new segment. */
class RollsOffTheShardTest {
  private static final int WRITES = 40;

  private ClusterDriver cluster;
  private int fileCallsOnShard;

  @BeforeEach
  void startWithShortSegments() throws IOException {
    cluster = new ClusterDriver(1, 1);
    for (String topic : List.of("t", GROUP_METADATA_TOPIC_NAME, TRANSACTION_STATE_TOPIC_NAME)) {
      cluster.create(
          topic, List.of(1), "internal.segment.bytes", "1024", "min.insync.replicas", "1");
    }
    cluster.runForMs(2_000);
    ExceptionTrap counter = new ExceptionTrap(PortCall.FILE, false, shard -> countIfRolling(), 0);
    cluster.broker(1).machine().setTrap(counter, (shard, failure) -> {});
  }

  private boolean countIfRolling() {
    if (StackWalker.getInstance()
        .walk(frames -> frames.anyMatch(one -> one.getMethodName().equals("writeFiles")))) {
      fileCallsOnShard++;
    }
    return false;
  }

  private void assertRolledInTheBackground(String topic) {
    assertThat(cluster.leader(1, topic).log().files().segmentCount()).as(topic).isGreaterThan(2);
    assertThat(fileCallsOnShard).isZero();
  }

  @Test
  void writesWithoutAcksWaitForTheRollAlthoughTheirProducerIsGone() {
    for (int i = 0; i < WRITES; i++) {
      var _ = cluster.produce(1, "t", 0, 5_000, "x".repeat(300));
    }
    cluster.await(() -> cluster.endOffset(1, "t") > 0);
    cluster.disconnect(1);
    cluster.runForMs(2_000);

    assertThat(cluster.endOffset(1, "t")).isEqualTo(WRITES);
    assertRolledInTheBackground("t");
  }

  @Test
  void offsetCommitsWaitForTheRoll() {
    cluster.awaitResult(GroupFailoverTest.sendCommit(cluster, 1, 0)); // starts the coordinator
    cluster.runForMs(1_000);
    for (int i = 0; i < WRITES; i++) {
      assertThat(cluster.awaitResult(GroupFailoverTest.sendCommit(cluster, 1, i)))
          .isEqualTo(Errors.NONE);
    }

    assertRolledInTheBackground(GROUP_METADATA_TOPIC_NAME);
  }

  @Test
  void transactionsAndTheirMarkersWaitForTheRoll() {
    for (int i = 0; i < WRITES; i++) {
      EmptyTransactions.commit(cluster, "t");
    }
    cluster.runForMs(1_000);

    assertThat(cluster.endOffset(1, "t")).isEqualTo(WRITES);
    assertRolledInTheBackground("t");
    assertRolledInTheBackground(TRANSACTION_STATE_TOPIC_NAME);
  }

  /** In the old segment, the marker's timestamp would delay the retention of its records. */
  @Test
  void aMarkerStartsANewSegmentIfTheActiveOneIsTooOld() {
    cluster.create("aged", List.of(1), "segment.ms", "1000", "min.insync.replicas", "1");
    cluster.awaitResult(cluster.produce(1, "aged", -1, 5_000, "old"));
    cluster.runForMs(2_000);

    EmptyTransactions.commit(cluster, "aged");
    cluster.await(() -> cluster.endOffset(1, "aged") == 2);

    assertThat(cluster.leader(1, "aged").log().files().segmentCount()).isEqualTo(2);
    assertThat(fileCallsOnShard).isZero();
  }
}
