package dev.tidemark.sim;

import static dev.tidemark.sim.FencingOnBrokersTest.produce;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory;
import dev.tidemark.sim.stage.ReplicaStage;
import dev.tidemark.sim.stage.StagePlan;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * The state that remains after a damaged replica is copied again. The scenarios cover the repair
 * itself.
 */
class DamageOnBrokersTest {
  @Test
  void damagedFilesAreKeptAcrossRestarts() throws IOException {
    ReplicaStage stage = new ReplicaStage(StagePlan.of(3, 2));
    produce(stage, 1, "a");
    produce(stage, 1, "b");
    stage.stop(List.of(3)); // which syncs
    stage.start(List.of(3));
    stage.losePower(List.of(3));
    stage.damage(3);
    // No patch can be verified without the leader epochs.
    stage.node(3).directoryOf(stage.dirName()).delete("leader-epoch-checkpoint");
    ByteBuffer damaged = stage.logBytes(3);

    for (int run = 0; run < 2; run++) {
      stage.start(List.of(3));
      stage.cluster.scheduler.runForMs(90_000);
      stage.stop(List.of(3));
    }

    assertThat(stage.logBytes(3)).isEqualTo(stage.logBytes(1));
    Directory data = stage.node(3).metadataLogDir();
    String aside =
        data.list().stream().filter(name -> name.endsWith("-damaged")).findAny().orElseThrow();
    assertThat(ByteBuffer.wrap(data.directory(aside).readAll("00000000000000000000.log")))
        .isEqualTo(damaged);
  }

  @Test
  void aLeaderThatReturnedWithoutItsLogStaysListedAfterItsSuccessorRestarts() throws IOException {
    ReplicaStage stage = new ReplicaStage(StagePlan.of(3, 2));
    produce(stage, 1, "a");
    stage.kill(List.of(1));
    stage.remove(1);
    stage.start(List.of(1));
    stage.awaitIsr(List.of(1, 2, 3));
    stage.settle();

    stage.kill(List.of(2));
    stage.start(List.of(2));
    stage.cluster.scheduler.runForMs(60_000);

    assertThat(stage.node(2).metadataLogDir().readAll("tidemark-open-losses"))
        .asString()
        .contains(" GONE 1 ");
  }

  @Test
  void truncatingCommittedRecordsRaisesAnAlarm() throws IOException {
    ReplicaStage stage = new ReplicaStage(StagePlan.of(2, 1));
    stage.stop(List.of(2));
    produce(stage, 1, "a");
    stage.stop(List.of(1));
    stage.start(List.of(2));
    var _ = stage.operator().elect(2, true);
    stage.settle();
    stage.start(List.of(1));
    stage.awaitIsr(List.of(1, 2));

    Map<String, Long> metrics = new HashMap<>();
    stage.node(1).insight().metrics().visitNode(new NodeHealthTest.Gauges(metrics));
    assertThat(metrics)
        .containsEntry("tidemark_replica_truncations_below_high_watermark_total", 1L)
        .containsKey("kafka_controller_controllerstats_uncleanleaderelections_total");
  }
}
