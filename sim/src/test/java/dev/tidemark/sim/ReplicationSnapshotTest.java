package dev.tidemark.sim;

import static dev.tidemark.sim.FencingOnBrokersTest.produce;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.tidemark.monitor.ReplicationEvent;
import dev.tidemark.monitor.ReplicationEvent.Kind;
import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.replica.stats.FollowerStatus;
import dev.tidemark.replica.stats.LeaderStatus;
import dev.tidemark.sim.stage.ReplicaStage;
import dev.tidemark.sim.stage.StagePlan;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

class ReplicationSnapshotTest {
  private final ReplicaStage stage = new ReplicaStage(StagePlan.of(3, 2));

  ReplicationSnapshotTest() throws IOException {}

  private ReplicationSnapshot snapshot(int broker) {
    return Snapshots.of(stage.cluster, broker);
  }

  private LeaderStatus leader(int broker) {
    return snapshot(broker).replicas().get(0).leader();
  }

  /** Writes ten batches a second with acks=1, and returns the size of one. */
  private long write(int broker, int batches) {
    SimpleRecord record = new SimpleRecord(new byte[100]);
    int bytes = 0;
    for (int i = 0; i < batches; i++) {
      MemoryRecords batch = MemoryRecords.withRecords(Compression.NONE, record);
      bytes = batch.sizeInBytes();
      var _ = stage.client().produce(broker, (short) 1, batch);
      stage.cluster.scheduler.runForMs(100);
    }
    return bytes;
  }

  @Test
  void followersApplyAtTheWriteRateAndRatesExpire() {
    long bytes = write(1, 120);
    assertThat(leader(1).writeRate().recordsPerSecond()).isCloseTo(10, withinPercentage(5));
    assertThat(leader(1).followers())
        .hasSize(2)
        .allSatisfy(follower -> {
          assertThat(follower.applyRate().bytesPerSecond())
              .isCloseTo(10.0 * bytes, withinPercentage(5));
          assertThat(follower.applyRate().totalBytes()).isEqualTo(120 * bytes);
        });
    assertThat(snapshot(1).summary().commitLatency().count()).isEqualTo(120);

    stage.cluster.scheduler.runForMs(10_000);
    assertThat(leader(1).writeRate().bytesPerSecond()).isZero();
    assertThat(leader(1).stalledMs()).isZero();
    assertThat(leader(1).followers())
        .allMatch(one -> one.lagMs() == 0 && one.lastFetchAgeMs() < 600);
  }

  @Test
  void aSilentFollowerLagsAndStallsTheHighWatermark() {
    produce(stage, 1, "a");
    stage.hold(1, 3);
    long bytes = write(1, 10);
    assertThat(leader(1).followers().get(1).lagBytes()).isEqualTo(10 * bytes);
    write(1, 20);

    FollowerStatus silent = leader(1).followers().get(1);
    assertThat(silent.lagOffsets()).isEqualTo(30);
    assertThat(silent.lagBytes()).isEqualTo(30 * bytes);
    assertThat(silent.lagMs()).isBetween(3_000L, 5_000L);
    assertThat(silent.lastFetchAgeMs()).isBetween(3_000L, 5_000L);
    assertThat(leader(1).stalledMs()).isBetween(2_900L, 3_100L);
    assertThat(snapshot(1).summary().lagging()).containsExactly("events-0");

    stage.release();
    stage.settle();
    assertThat(snapshot(1).summary().lagging()).isEmpty();
    assertThat(snapshot(1).summary().commitLatency().p99Ms()).isCloseTo(3_000, withinPercentage(5));
    assertThat(snapshot(1).summary().commitLatency().p50Ms())
        .isCloseTo(1_500, withinPercentage(10));
  }

  @Test
  void aFailoverLeavesAnElectionIsrChangesAndATruncation() {
    produce(stage, 1, "a");
    stage.hold();
    write(1, 2);
    stage.kill(List.of(1));
    stage.awaitIsr(List.of(2, 3));
    stage.release();
    stage.settle();
    long bytes = write(2, 3);
    FollowerStatus dead = leader(2).followers().get(0);
    assertThat(dead.logEndOffset()).isEqualTo(-1);
    assertThat(dead.lagBytes()).isEqualTo(3 * bytes);

    stage.start(List.of(1));
    stage.awaitIsr(List.of(1, 2, 3));
    stage.settle();
    assertThat(snapshot(3).events())
        .extracting(ReplicationEvent::description)
        .containsSubsequence(
            "Broker 2 was elected leader", "Broker 1 left the ISR", "Broker 1 joined the ISR");
    assertThat(snapshot(1).events())
        .filteredOn(event -> event.kind() == Kind.TRUNCATION)
        .extracting(ReplicationEvent::description)
        .containsExactly("Broker 1 truncated offsets 1 to 2");
    assertThat(snapshot(2).replicas().get(0).recentElections()).isEqualTo(1);
  }
}
