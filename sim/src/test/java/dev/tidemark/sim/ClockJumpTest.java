package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.sim.check.PartitionHistory;
import dev.tidemark.sim.load.LeaderPoller;
import dev.tidemark.sim.stage.ReplicaStage;
import dev.tidemark.sim.stage.StagePlan;
import dev.tidemark.sim.stage.Write;
import dev.tidemark.virtual.NodeClock;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

/** A node's wall clock jumps while it leads. Only record timestamps depend on that clock. */
class ClockJumpTest {
  private static final long HOUR_MS = 3_600_000;
  private static final long STEP_MS = 500;

  /** Longer than a session. */
  private static final long WATCHED_MS = 12_000;

  private static final int LEADER = 1;
  private static final short ALL = -1;

  private static void jumpForwardAndBack(boolean onController) throws IOException {
    StagePlan plan = StagePlan.of(3, 2);
    ReplicaStage stage =
        new ReplicaStage(
            new StagePlan(
                1,
                plan.brokers(),
                plan.controller(),
                plan.topic(),
                plan.replicas(),
                Map.of("min.insync.replicas", "2", "message.timestamp.type", "LogAppendTime")));
    PartitionHistory history = new PartitionHistory(0);
    new LeaderPoller(stage.cluster, plan.topic(), List.of(history));
    NodeClock jumping =
        stage.cluster.node(onController ? stage.controller() : LEADER).machine().clock();
    for (long jumpMs : new long[] {HOUR_MS, -HOUR_MS}) {
      jumping.jumpWallMs(jumpMs);
      writeAndWatch(stage);
    }
    assertThat(history.leaderResponseCount()).isGreaterThan(100);
    assertThat(history.verify(List.of())).isEmpty();
    assertThat(stage.cluster.failures()).isEmpty();
  }

  /**
   * Checks that writes continue with the leader's timestamps, and that no fencing or election
   * occurs.
   */
  private static void writeAndWatch(ReplicaStage stage) {
    NodeClock leaders = stage.cluster.node(LEADER).machine().clock();
    for (int i = 0; i < WATCHED_MS / STEP_MS; i++) {
      long beganMs = leaders.wallMs();
      SimpleRecord record = new SimpleRecord(beganMs, "v".getBytes(StandardCharsets.UTF_8));
      Write write =
          stage.client().produce(LEADER, ALL, MemoryRecords.withRecords(Compression.NONE, record));
      stage.cluster.await("the answer", () -> !write.isPending());
      assertThat(write.error()).isEqualTo(Errors.NONE);
      assertThat(write.appendTimeMs()).isBetween(beganMs, leaders.wallMs());
      stage.cluster.scheduler.runForMs(STEP_MS);
      assertThat(stage.cluster.metadata(2).brokers()).hasSize(3);
      assertThat(stage.partition().leader).isEqualTo(LEADER);
      assertThat(stage.partition().leaderEpoch).isZero();
      assertThat(stage.isr()).containsExactly(1, 2, 3);
    }
  }

  @Test
  void aOneHourJumpOnALeaderCausesNoFencingOrElection() throws IOException {
    jumpForwardAndBack(false);
  }

  @Test
  void aOneHourJumpOnTheActiveControllerCausesNoFencingOrElection() throws IOException {
    jumpForwardAndBack(true);
  }

  @Test
  void aSilentBrokerIsFencedAlthoughTheControllersClockGoesBack() throws IOException {
    ReplicaStage stage = new ReplicaStage(StagePlan.of(3, 2));
    stage.cluster.node(3).machine().freeze();
    stage.cluster.node(stage.controller()).machine().clock().jumpWallMs(-HOUR_MS);
    stage.cluster.scheduler.runForMs(WATCHED_MS);
    assertThat(stage.cluster.metadata(2).brokers()).hasSize(2);
  }
}
