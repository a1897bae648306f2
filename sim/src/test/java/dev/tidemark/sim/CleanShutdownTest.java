package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.virtual.ExceptionTrap;
import dev.tidemark.virtual.PortCall;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** A clean shutdown discards the journal and skips recovery, so it must cover every log. */
class CleanShutdownTest {
  private static final String TOPIC = "t";

  @Test
  void aLogThatAnExceptionHasLeftWithoutARoleIsSynced() throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 2);
    cluster.create(TOPIC, List.of(1, 2), "flush.messages", "1", "min.insync.replicas", "1");
    for (int i = 0; i < 5; i++) {
      assertThat(cluster.produceAll(1, TOPIC, "v" + i)).isEqualTo(Errors.NONE);
    }
    ClusterNode successor = cluster.broker(2);
    PartitionLog log = successor.insight().replica(TOPIC, 0).log();
    assertThat(log.syncs().syncedEndOffset()).as("the rest is only in the journal").isLessThan(5);
    ExceptionTrap trap = ExceptionTrap.within("PartitionLeader", PortCall.CLOCK);
    successor.machine().setTrap(trap, (shard, failure) -> {});
    cluster.broker(1).kill();
    cluster.await(() -> trap.thrown() != null);

    successor.stop();
    cluster.await(() -> successor.insight() == null);

    assertThat(log.syncs().syncedEndOffset()).isEqualTo(5);
  }

  @Test
  void aRollEndsBeforeAnotherThreadClosesItsLog() throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 1);
    cluster.create(
        TOPIC,
        List.of(1),
        "internal.segment.bytes",
        "1024",
        "flush.messages",
        ClusterDriver.UNSYNCED);
    assertThat(cluster.produceAll(1, TOPIC, "x".repeat(600))).isEqualTo(Errors.NONE);
    PartitionLog log = cluster.leader(1, TOPIC).log();
    var _ = cluster.produce(1, TOPIC, 1, 5_000, "x".repeat(600));
    cluster.await(log.rolls()::isRolling);
    cluster.await(cluster.delayNextAccess(1, TOPIC, 20_000));

    cluster.broker(1).stop();
    cluster.await(() -> !log.rolls().isRolling());

    assertThat(log.syncs().syncedEndOffset()).as("closing has not begun").isZero();
  }
}
