package dev.tidemark.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.RemovedTail;
import dev.tidemark.log.epoch.EpochEnd;
import dev.tidemark.replica.losttail.ElectionLoss;
import dev.tidemark.replica.losttail.LostTailEntry;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Sequences of events that caused bugs in replicated logs, one for each kind of bug. */
class ReplicationCasesTest {
  private static final boolean ALL = true;
  private static final boolean LEADER = false;

  @Test
  void aLeaderThatWroteNothingStillEndsTheEpochBeforeIt() throws Exception {
    // KAFKA-7415
    ReplicaCluster cluster = new ReplicaCluster(3, 1).start();
    for (int i = 0; i < 10; i++) {
      cluster.produce(1, LEADER, "v" + i);
    }
    cluster.catchUp();
    cluster.produce(1, LEADER, "10", "11");
    cluster.fetch(3); // 3 has epoch 0 up to 12
    cluster.controller.elect(2);
    cluster.publishTo(2); // leads from 10 on and writes nothing
    cluster.elect(2); // and once more
    assertThat(cluster.leader(2).log().epochs().endOffsetForEpoch(0))
        .isEqualTo(new EpochEnd(0, 10));
    assertThat(cluster.sendFetch(3).response().diverging()).isEqualTo(new EpochEnd(0, 10));
    cluster.fetch(3);
    assertThat(cluster.end(3)).isEqualTo(10);
  }

  @Test
  void lostRecordsThatWereBelowTheHighWatermarkAreCountedSeparately() throws Exception {
    ReplicaCluster cluster = new ReplicaCluster(2, 1).start();
    cluster.produce(1, LEADER, "a");
    cluster.catchUp();
    cluster.fence(2);
    cluster.produce(1, ALL, "b", "c");
    cluster.elect(2); // unclean, while 1 is alive and knows what was committed
    cluster.fetch(1);
    RemovedTail removed = cluster.node(1).lostTails().get(0).removed();
    assertThat(removed.records()).isEqualTo(2);
    assertThat(removed.recordsBelowHighWatermark()).isEqualTo(2);
    assertThat(cluster.highWatermark(1)).isEqualTo(1);
  }

  @Test
  void theLossFromAnElectionStartsAsALowerBoundAndBecomesExact() throws Exception {
    ReplicaCluster cluster = new ReplicaCluster(2, 1).start();
    cluster.produce(1, LEADER, "a");
    cluster.catchUp();
    cluster.produce(1, LEADER, "b", "c");
    cluster.deliver(
        cluster.sendFetchWithoutRecords(2)); // no records, but the leader's log end offset
    cluster.produce(1, LEADER, "d");
    cluster.timers.advanceMs(250);
    cluster.kill(1);
    cluster.elect(2);

    ElectionLoss loss = cluster.leader(2).electionLoss();
    assertThat(loss.certainty()).isEqualTo(LostTailEntry.State.UNCONFIRMED);
    assertThat(loss.offsets()).isEqualTo(2);
    assertThat(loss.startOffset()).isEqualTo(1);
    assertThat(loss.seenBeforeMs()).isEqualTo(250);
    assertThat(loss)
        .hasToString(
            "at least offsets 1 to 2 of broker 1 (leader epoch 0, seen 250 ms before leader epoch"
                + " 1)");

    cluster.restart(1);
    cluster.fetch(1);
    assertThat(loss.certainty()).isEqualTo(LostTailEntry.State.UNCONFIRMED);
    assertThat(loss.offsets()).isEqualTo(3);
    cluster.fetch(1);
    assertThat(loss.certainty()).isEqualTo(LostTailEntry.State.EXACT);
    assertThat(loss.offsets()).isEqualTo(3);
    assertThat(cluster.node(1).lostTails().get(0).removed().records()).isEqualTo(3);
  }

  @Test
  void anElectionWithoutLossIsConfirmedOnceTheOldLeaderReturns() throws Exception {
    ReplicaCluster cluster = new ReplicaCluster(2, 1).start();
    cluster.produce(1, LEADER, "a");
    cluster.catchUp();
    cluster.kill(1);
    cluster.elect(2);
    cluster.produce(2, LEADER, "b");
    cluster.restart(1);
    cluster.fetch(1);
    ElectionLoss loss = cluster.leader(2).electionLoss();
    assertThat(loss.certainty()).isEqualTo(LostTailEntry.State.EXACT);
    assertThat(loss.offsets()).isZero();
  }

  @Test
  void acknowledgedRecordsOfASyncingTopicSurviveAPowerLossOnAllReplicas() throws Exception {
    for (long seed = 0; seed < 20; seed++) {
      ReplicaCluster cluster =
          new ReplicaCluster(2, 2).logConfig(LogConfig.defaults().withFlushMessages(1)).start();
      Produced kept = cluster.produce(1, ALL, "kept");
      cluster.catchUp();
      assertThat(kept.isAcknowledged()).isTrue();
      Produced maybe = cluster.produce(1, ALL, "maybe");
      cluster.fetch(2);
      assertThat(maybe.isPending()).isTrue();

      cluster.losePower(1, seed);
      cluster.losePower(2, seed + 1000);
      cluster.restart(2);
      cluster.elect(2);
      cluster.restart(1);
      cluster.catchUp();
      assertThat(cluster.readable(2)).as("seed %d", seed).startsWith("kept");
      assertThat(cluster.log(1)).isEqualTo(cluster.log(2));
    }
  }

  @Test
  void aFollowerThatReturnsWithAShorterLogCatchesUp() throws Exception {
    ReplicaCluster cluster = new ReplicaCluster(3, 2).start();
    for (int i = 0; i < 5; i++) {
      cluster.produce(1, ALL, "v" + i);
    }
    cluster.catchUp();
    cluster.losePower(3, 3);
    assertThat(cluster.leader(1).inSyncReplicas()).containsExactly(1, 2);
    cluster.restart(3);
    cluster.catchUp();
    assertThat(cluster.log(3)).isEqualTo(cluster.log(1));
    assertThat(cluster.leader(1).inSyncReplicas()).containsExactly(1, 2, 3);
  }

  @Test
  void aFollowerThatDivergesBelowTheLogStartIsOutOfRangeAndRestartsThere() throws Exception {
    // KAFKA-12996
    ReplicaCluster cluster = new ReplicaCluster(2, 1).start();
    cluster.produce(1, LEADER, "a");
    cluster.catchUp();
    for (String value : List.of("b", "c", "d")) {
      cluster.produce(1, LEADER, value);
    }
    cluster.elect(2); // which has none of the three
    cluster.produce(2, LEADER, "x");
    cluster.kill(2);
    cluster.elect(1);
    cluster.produce(1, LEADER, "e");
    PartitionLog leaders = cluster.leader(1).log();
    leaders.retention().advanceLogStartOffset(3, 5);
    assertThat(leaders.epochs().endOffsetForEpoch(1))
        .as("it diverges")
        .isEqualTo(new EpochEnd(0, 4));

    cluster.restart(2);
    assertThat(cluster.follower(2).position().fetchOffset()).isEqualTo(2);
    ReplicaCluster.InFlightResponse refused = cluster.sendFetch(2);
    assertThat(refused.response().error()).isEqualTo(Errors.OFFSET_OUT_OF_RANGE);
    assertThat(refused.response().diverging()).as("with the error").isEqualTo(new EpochEnd(0, 4));
    assertThat(cluster.leader(1).followerEndOffset(2)).isEqualTo(-1);
    assertThat(cluster.deliver(refused)).isEqualTo(FollowerStep.FETCH);
    assertThat(cluster.end(2)).isEqualTo(1);
    assertThat(cluster.fetch(2)).isEqualTo(FollowerStep.LIST_OFFSETS);
    cluster.catchUp();
    assertThat(lostOffsets(cluster, 2)).as("x alone was never at 1").containsExactly("1 to 1");
    assertThat(cluster.node(2).log.logStartOffset()).isEqualTo(3);
    assertThat(cluster.log(2)).isEqualTo("[(0,d), (2,e)]").isEqualTo(cluster.log(1));
    assertThat(cluster.leader(1).inSyncReplicas()).containsExactly(1, 2);
  }

  private static List<String> lostOffsets(ReplicaCluster cluster, int id) throws Exception {
    return cluster.node(id).lostTails().stream()
        .map(tail -> tail.removed().firstOffset() + " to " + tail.removed().lastOffset())
        .toList();
  }

  /**
   * Broker 1 has offsets 0 to 5. Broker 2 leads from offset 3, has 0 to 9, and has deleted records
   * below {@code logStartOffset}.
   */
  private static ReplicaCluster withAnOldLeaderBelow(long logStartOffset) throws Exception {
    ReplicaCluster cluster = new ReplicaCluster(3, 1).start();
    produceOneByOne(cluster, 1, 3);
    cluster.fetch(2);
    cluster.fetch(3);
    produceOneByOne(cluster, 1, 3);
    cluster.kill(1);
    cluster.elect(2);
    produceOneByOne(cluster, 2, 2);
    cluster.elect(2);
    produceOneByOne(cluster, 2, 5);
    cluster.fence(3);
    cluster.leader(2).log().retention().advanceLogStartOffset(logStartOffset, 10);
    return cluster;
  }

  private static void produceOneByOne(ReplicaCluster cluster, int leader, int count)
      throws Exception {
    for (int i = 0; i < count; i++) {
      cluster.produce(leader, LEADER, "of " + leader);
    }
  }

  @Test
  void anOldLeadersUnreplicatedRecordsAreALostTailEvenBelowTheNewLogStart() throws Exception {
    for (long start = 3; start <= 10; start++) {
      ReplicaCluster cluster = withAnOldLeaderBelow(start);
      ElectionLoss loss = cluster.leader(2).electionLoss();
      assertThat(loss).isNotNull();
      cluster.restart(1);
      cluster.catchUp();
      assertThat(lostOffsets(cluster, 1)).as("start %d", start).containsExactly("3 to 5");
      assertThat(cluster.log(1)).isEqualTo(cluster.log(2));
      assertThat(cluster.node(1).log.logStartOffset()).isEqualTo(start);
    }
  }

  @Test
  void epochEndOffsetsBelowTheLogStartSurviveALeaderRestart() throws Exception {
    ReplicaCluster cluster = withAnOldLeaderBelow(9);
    cluster.kill(2);
    cluster.restart(2);
    cluster.elect(2);
    cluster.restart(1);
    cluster.catchUp();
    assertThat(lostOffsets(cluster, 1)).containsExactly("3 to 5");
  }

  @Test
  void aLaggingFollowersCopiesOfDeletedRecordsAreNotALoss() throws Exception {
    for (long start = 4; start <= 10; start++) {
      ReplicaCluster cluster = withAnOldLeaderBelow(start);
      cluster.restart(3); // has 0 to 2 of the previous epoch, none of them known to be committed
      assertThat(cluster.end(3)).isEqualTo(3);
      assertThat(cluster.highWatermark(3)).isLessThan(3);
      cluster.catchUp();
      assertThat(lostOffsets(cluster, 3)).isEmpty();
      assertThat(cluster.log(3)).isEqualTo(cluster.log(2));
    }
  }
}
