package dev.tidemark.controller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.protocol.AdminRequests;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;

/** Decisions that need several metadata batches. */
class SplitDecisionsTest {
  private static final String UNCLEAN = "unclean.leader.election.enable";
  private static final String MIN_ISR = "min.insync.replicas";

  private static ControlledCluster withBatchesOfOne(int brokers) {
    ControlledCluster cluster = new ControlledCluster();
    cluster.setBatchPartitions(1);
    cluster.failOver();
    IntStream.rangeClosed(1, brokers).forEach(cluster::join);
    return cluster;
  }

  @Test
  void aStandaloneNodeRegistersAfterAnUncleanShutdownWithOneNewEpochPerPartition() {
    ControlledCluster cluster = withBatchesOfOne(0);
    cluster.failOver(ControlledCluster.STANDALONE);
    cluster.restartUncleanly(1).get();
    cluster.create("t", Collections.nCopies(3, List.of(1)));
    cluster.failOver(ControlledCluster.STANDALONE);
    cluster.log.hold();

    CapturedReply<Long> reply = cluster.register(cluster.registrationAfterPowerLoss(1));
    for (int batch = 0; batch < 20 && cluster.log.heldCommits() > 0; batch++) {
      cluster.log.releaseOne();
      cluster.data.runAll();
    }

    assertThat(reply.isDone()).isTrue();
    for (int index = 0; index < 3; index++) {
      assertThat(cluster.partition("t", index).leader).isEqualTo(1);
      assertThat(cluster.partition("t", index).leaderEpoch).isEqualTo(1);
    }
  }

  @Test
  void batchesThatCommitAtOnceDoNotNest() {
    ControlledCluster cluster = withBatchesOfOne(2);
    cluster.create("t", Collections.nCopies(50, List.of(1, 2)));
    List<Integer> depths = new ArrayList<>();
    cluster.log.onAppend = () -> depths.add(Thread.currentThread().getStackTrace().length);

    cluster.restartUncleanly(1).get();

    assertThat(depths).hasSizeGreaterThanOrEqualTo(50);
    assertThat(depths.get(49)).isEqualTo(depths.get(2));
  }

  private static ControlledCluster withOnlyAStaleReplica() {
    ControlledCluster cluster = withBatchesOfOne(3);
    cluster.setConfig(ConfigResource.Type.BROKER, "", MIN_ISR, "1");
    cluster.create("t", Collections.nCopies(3, List.of(1, 2)));
    cluster.advance(ControlledCluster.SESSION_MS + 1_000, 1, 3);
    cluster.advance(ControlledCluster.SESSION_MS + 1_000, 3);
    cluster.join(2);
    assertThat(cluster.partition("t").hasLeader()).isFalse();
    return cluster;
  }

  @Test
  void noUncleanElectionCommitsBeforeTheConfigThatAllowsIt() {
    ControlledCluster cluster = withOnlyAStaleReplica();
    cluster.log.hold();

    var reply = cluster.trySetConfig(ConfigResource.Type.TOPIC, "t", UNCLEAN, "true");
    cluster.log.releaseOne();
    cluster.data.runAll();

    assertThat(
            cluster
                .view
                .image()
                .configs()
                .configMapForResource(new ConfigResource(ConfigResource.Type.TOPIC, "t")))
        .containsEntry(UNCLEAN, "true");
    cluster.log.releaseAll();
    cluster.data.runAll();
    assertThat(reply.isDone()).isTrue();
    assertThat(IntStream.range(0, 3).map(index -> cluster.partition("t", index).leader))
        .containsOnly(2);
  }

  @Test
  void theNextControllerFinishesTheElectionsThatAConfigAllows() {
    ControlledCluster cluster = withOnlyAStaleReplica();
    cluster.log.hold();
    var _ = cluster.trySetConfig(ConfigResource.Type.TOPIC, "t", UNCLEAN, "true");
    cluster.log.releaseOne();
    cluster.log.depose();
    cluster.log.releaseAll();
    cluster.data.runAll();
    assertThat(cluster.partition("t", 2).hasLeader()).isFalse();

    cluster.failOver();
    cluster.advance(2 * ControlledCluster.SESSION_MS, 2, 3);

    assertThat(IntStream.range(0, 3).map(index -> cluster.partition("t", index).leader))
        .containsOnly(2);
  }

  private static void failAppend(ControlledCluster cluster, int number) {
    AtomicInteger appends = new AtomicInteger();
    cluster.log.onAppend =
        () -> {
          if (appends.incrementAndGet() == number) {
            cluster.log.failNext();
          }
        };
  }

  private static List<Integer> leaders(ControlledCluster cluster) {
    return IntStream.range(0, 3).mapToObj(index -> cluster.partition("t", index).leader).toList();
  }

  @Test
  void electionsAreRetriedIfALaterBatchOfAnUnfencingFails() {
    ControlledCluster cluster = withBatchesOfOne(2);
    cluster.create("t", Collections.nCopies(3, List.of(1)));
    cluster.advance(ControlledCluster.SESSION_MS + 1_000, 2);
    cluster.register(cluster.registrationAfterCleanShutdown(1)).get();
    failAppend(cluster, 2);

    cluster.sendHeartbeat(1);
    cluster.advance(2_000, 1, 2);

    assertThat(leaders(cluster)).containsOnly(1);
  }

  @Test
  void theErrorOfALaterBatchSaysThatSomeChangesWereMade() {
    ControlledCluster cluster = withOnlyAStaleReplica();
    failAppend(cluster, 2);

    var reply = cluster.trySetConfig(ConfigResource.Type.TOPIC, "t", UNCLEAN, "true");

    assertThat(reply.failure).hasMessageContaining("only some of the changes were made");
    cluster.advance(2_000, 2, 3);
    assertThat(leaders(cluster)).containsOnly(2);
  }

  @Test
  void theRequestThatForbidsUncleanElectionsHoldsNone() {
    ControlledCluster cluster = withOnlyAStaleReplica();
    failAppend(cluster, 2);
    var _ = cluster.trySetConfig(ConfigResource.Type.TOPIC, "t", UNCLEAN, "true");

    cluster.controller.incrementalAlterConfigs(
        AdminRequests.alterConfigs(
            ConfigResource.Type.TOPIC, "t", Map.of(UNCLEAN, "false", MIN_ISR, "2")),
        new CapturedReply<>());
    cluster.advance(2_000, 2, 3);

    assertThat(leaders(cluster)).containsOnly(-1);
  }

  @Test
  void anInterruptedFencingGrantsNoLeaseToAnOldLeaderThatWasWaitedFor() {
    ControlledCluster cluster = withBatchesOfOne(2);
    cluster.create("t", Collections.nCopies(3, List.of(2, 1)));
    cluster.advance(ControlledCluster.SESSION_MS + 1_000, 1);
    cluster.join(2);
    for (int index = 0; index < 3; index++) {
      var state = cluster.partition("t", index);
      var expansion =
          cluster
              .proposal("t", 1, 2)
              .setPartitionIndex(index)
              .setLeaderEpoch(state.leaderEpoch)
              .setPartitionEpoch(state.partitionEpoch);
      assertThat(cluster.propose(1, "t", expansion).errorCode()).isZero();
    }
    cluster.sendHeartbeat(1);
    long offsetAsLeader = cluster.lastOffset();
    for (int index = 0; index < 3; index++) {
      cluster.controller.electLeaders(
          AdminRequests.elect(false, "t", index), new CapturedReply<>());
    }
    cluster.data.runAll();
    assertThat(leaders(cluster)).containsOnly(-1);
    cluster.log.onAppend =
        () -> {
          if (cluster.controller.image().topics().getTopic("t").partitions().get(0).leader == 2) {
            cluster.log.failNext();
            cluster.log.onAppend = () -> {};
          }
        };
    for (int ms = 0; ms < 20_000 && !cluster.partition("t").hasLeader(); ms++) {
      if (ms % 1_000 == 500) {
        var _ = cluster.send(cluster.heartbeat(2));
      }
      cluster.control.advance(1);
      cluster.data.runAll();
    }
    assertThat(leaders(cluster)).containsExactly(2, -1, -1);

    var response = cluster.roundTrip(cluster.heartbeat(1).setCurrentMetadataOffset(offsetAsLeader));

    assertThat(response.errorCode() == 0 && !response.isFenced()).as("grants a lease").isFalse();
  }

  @Test
  void noLeaderIsElectedUnderAMinIsrThatHasNotCommitted() {
    ControlledCluster cluster = withBatchesOfOne(3);
    cluster.create("t", Collections.nCopies(3, List.of(1, 2)));
    cluster.setConfig(ConfigResource.Type.TOPIC, "t", MIN_ISR, "2");
    cluster.advance(ControlledCluster.SESSION_MS + 1_000, 1, 3);
    cluster.advance(ControlledCluster.SESSION_MS + 1_000, 3);
    cluster.setConfig(ConfigResource.Type.TOPIC, "t", MIN_ISR, "1");
    failAppend(cluster, 3);
    cluster.join(2);
    assertThat(leaders(cluster)).containsExactly(2, -1, -1);
    cluster.log.hold();

    var _ = cluster.trySetConfig(ConfigResource.Type.TOPIC, "t", MIN_ISR, "2");
    cluster.log.releaseOne();
    cluster.data.runAll();

    // Under the old min ISR, a leader would commit alone while broker 1 stays in the ELR.
    assertThat(leaders(cluster)).containsExactly(2, -1, -1);
    cluster.log.releaseAll();
    cluster.advance(2_000, 2, 3);
    assertThat(leaders(cluster)).containsOnly(2);
  }
}
