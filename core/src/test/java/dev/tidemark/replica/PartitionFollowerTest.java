package dev.tidemark.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.log.Batches;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.epoch.EpochEnd;
import dev.tidemark.log.epoch.EpochStart;
import dev.tidemark.log.manifest.CompactionMark;
import dev.tidemark.log.manifest.LogEdit;
import dev.tidemark.replica.isr.CommittedPartition;
import dev.tidemark.virtual.DiskFaults;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class PartitionFollowerTest {
  private static final boolean LEADER = false;

  private static ReplicaCluster withOneRecordEverywhere() throws IOException {
    ReplicaCluster cluster = new ReplicaCluster(2, 1).start();
    cluster.produce(1, LEADER, "a");
    cluster.catchUp();
    return cluster;
  }

  private static LeaderResponse records(long highWatermark, ByteBuffer records) {
    return new LeaderResponse(Errors.NONE, highWatermark, 0, 100, null, records);
  }

  private static LeaderResponse diverging(int epoch, long endOffset) {
    return new LeaderResponse(Errors.NONE, 0, 0, 100, new EpochEnd(epoch, endOffset), null);
  }

  private static ByteBuffer batch(long baseOffset, int epoch, String... values) {
    return Batches.plain(1000, values).putLong(0, baseOffset).putInt(12, epoch);
  }

  @Test
  void anEmptyResponseKeepsTheLastFetchedEpoch() throws Exception {
    // KAFKA-15510
    ReplicaCluster cluster = withOneRecordEverywhere();
    PartitionFollower follower = cluster.follower(2);
    FetchPosition before = follower.position();
    assertThat(before.lastFetchedEpoch()).isZero();
    assertThat(follower.onFetchResponse(before, records(1, null))).isEqualTo(FollowerStep.FETCH);
    assertThat(follower.position()).isEqualTo(before);
  }

  @Test
  void aResponseFromAnOlderEpochIsIgnored() throws Exception {
    // KAFKA-7786
    ReplicaCluster cluster = withOneRecordEverywhere();
    FetchPosition asked = cluster.follower(2).position();
    cluster.follower(2).onLeader(1, 3);
    FollowerStep step = cluster.follower(2).onFetchResponse(asked, diverging(0, 0));
    assertThat(step).isEqualTo(FollowerStep.FETCH);
    assertThat(cluster.end(2)).isEqualTo(1);
    cluster.follower(2).onFetchResponse(asked, records(1, batch(1, 0, "old")));
    assertThat(cluster.end(2)).isEqualTo(1);
  }

  @Test
  void aResponseAfterTheRoleHasEndedIsIgnored() throws Exception {
    // KAFKA-13207
    ReplicaCluster cluster = withOneRecordEverywhere();
    PartitionFollower follower = cluster.follower(2);
    FetchPosition asked = follower.position();
    cluster.elect(2);
    assertThat(follower.onFetchResponse(asked, diverging(0, 0))).isEqualTo(FollowerStep.NONE);
    assertThat(cluster.end(2)).isEqualTo(1);
  }

  @Test
  void aDuplicateResponseCountsOnce() throws Exception {
    ReplicaCluster cluster = withOneRecordEverywhere();
    cluster.produce(1, LEADER, "b");
    ReplicaCluster.InFlightResponse answer = cluster.sendFetch(2);
    cluster.deliver(answer);
    assertThat(cluster.deliver(answer)).isEqualTo(FollowerStep.FETCH);
    assertThat(cluster.log(2)).isEqualTo("[(0,a), (0,b)]");
  }

  @Test
  void aBatchBelowTheLogEndIsRejected() throws Exception {
    ReplicaCluster cluster = withOneRecordEverywhere();
    PartitionFollower follower = cluster.follower(2);
    FollowerStep step =
        follower.onFetchResponse(follower.position(), records(1, batch(0, 0, "other")));
    assertThat(step).isEqualTo(FollowerStep.BACK_OFF);
    assertThat(cluster.log(2)).isEqualTo("[(0,a)]");
  }

  @Test
  void aDamagedBatchIsRejectedAndFetchedAgain() throws Exception {
    ReplicaCluster cluster = withOneRecordEverywhere();
    PartitionFollower follower = cluster.follower(2);
    ByteBuffer damaged = batch(1, 0, "b");
    damaged.put(damaged.limit() - 2, (byte) 77);
    assertThat(follower.onFetchResponse(follower.position(), records(1, damaged)))
        .isEqualTo(FollowerStep.BACK_OFF);
    assertThat(cluster.end(2)).isEqualTo(1);
  }

  @Test
  void gapsOfTheLeadersLogAreKept() throws Exception {
    ReplicaCluster cluster = withOneRecordEverywhere();
    PartitionFollower follower = cluster.follower(2);
    follower.onFetchResponse(follower.position(), records(1, batch(7, 0, "h")));
    assertThat(cluster.end(2)).isEqualTo(8);
    assertThat(follower.position().fetchOffset()).isEqualTo(8);
  }

  @Test
  void theHighWatermarkNeverExceedsTheLogEndOffset() throws Exception {
    ReplicaCluster cluster = withOneRecordEverywhere();
    PartitionFollower follower = cluster.follower(2);
    follower.onFetchResponse(follower.position(), records(50, null));
    assertThat(follower.highWatermark()).isEqualTo(1);
    follower.onFetchResponse(follower.position(), records(50, batch(1, 0, "b", "c")));
    assertThat(follower.highWatermark()).isEqualTo(3);
  }

  @Test
  void aNewLeadersLowerHighWatermarkDoesNotLowerTheFollowers() throws Exception {
    ReplicaCluster cluster = withOneRecordEverywhere();
    PartitionFollower follower = cluster.follower(2);
    follower.onLeader(1, 1);
    follower.onFetchResponse(follower.position(), records(0, null));
    assertThat(follower.highWatermark()).isEqualTo(1);
  }

  @Test
  void theLogStartFollowsTheLeaders() throws Exception {
    ReplicaCluster cluster = new ReplicaCluster(2, 1).start();
    cluster.produce(1, LEADER, "a");
    cluster.produce(1, LEADER, "b");
    cluster.catchUp();
    cluster.leader(1).log().retention().advanceLogStartOffset(1, 2);
    cluster.fetch(2);
    assertThat(cluster.node(2).log.logStartOffset()).isEqualTo(1);
  }

  @Test
  void aFollowerThatEndsBelowTheLeadersLogStartRestartsThere() throws Exception {
    ReplicaCluster cluster = new ReplicaCluster(2, 1).start();
    cluster.produce(1, LEADER, "a");
    cluster.catchUp();
    cluster.fence(2);
    for (int i = 0; i < 4; i++) {
      cluster.produce(1, LEADER, "v" + i);
    }
    cluster.leader(1).log().retention().advanceLogStartOffset(3, 5);

    assertThat(cluster.fetch(2)).isEqualTo(FollowerStep.LIST_OFFSETS);
    assertThat(cluster.end(2)).isEqualTo(1);
    assertThat(cluster.fetch(2)).isEqualTo(FollowerStep.FETCH);
    assertThat(cluster.node(2).log.logStartOffset()).isEqualTo(3);
    assertThat(cluster.highWatermark(2)).isEqualTo(3);
    cluster.fetch(2);
    assertThat(cluster.log(2)).isEqualTo("[(0,v2), (0,v3)]");
    assertThat(cluster.node(2).lostTails()).isEmpty();
  }

  @Test
  void aNewReplicaAcceptsTheBatchThatContainsTheLogStart() throws Exception {
    // KAFKA-6975
    ReplicaCluster cluster = new ReplicaCluster(2, 1).start();
    cluster.fence(2);
    cluster.produce(1, LEADER, "0", "1", "2", "3", "4");
    cluster.produce(1, LEADER, "5", "6", "7", "8", "9");
    cluster.leader(1).log().retention().advanceLogStartOffset(7, 10);
    cluster.fetch(2);
    cluster.fetch(2);
    cluster.fetch(2);
    assertThat(cluster.end(2)).isEqualTo(10);
    assertThat(cluster.node(2).log.logStartOffset()).isEqualTo(7);
  }

  @Test
  void aReplicaThatEndsAtALeadersLogStartInsideABatchRestartsItsLog() throws Exception {
    ReplicaCluster cluster = withOneRecordEverywhere();
    cluster.elect(1);
    PartitionFollower follower = cluster.follower(2);
    LeaderResponse fromInside =
        new LeaderResponse(Errors.NONE, 3, 1, 3, null, batch(0, 1, "x", "y", "z"));
    assertThat(
            cluster
                .node(2)
                .afterTruncation(follower.onFetchResponse(follower.position(), fromInside)))
        .isEqualTo(FollowerStep.FETCH);
    assertThat(follower.onFetchResponse(follower.position(), fromInside))
        .isEqualTo(FollowerStep.FETCH);
    assertThat(follower.log().logStartOffset()).isEqualTo(1);
    assertThat(cluster.end(2)).isEqualTo(3);
    assertThat(cluster.readable(2)).containsExactly("x", "y", "z");
  }

  /** Broker 3 is empty at offset 3 and has no epoch. Broker 2 has only offset 0. */
  private static ReplicaCluster withEmptyFollower() throws Exception {
    ReplicaCluster cluster = new ReplicaCluster(3, 1).start();
    cluster.produce(1, LEADER, "a");
    cluster.catchUp();
    cluster.fence(2);
    cluster.fence(3);
    cluster.produce(1, LEADER, "b", "c");
    cluster.leader(1).log().retention().advanceLogStartOffset(3, 3);
    cluster.fetch(3);
    cluster.fetch(3);
    assertThat(cluster.follower(3).position().fetchOffset()).isEqualTo(3);
    assertThat(cluster.follower(3).position().lastFetchedEpoch()).isEqualTo(-1);
    return cluster;
  }

  @Test
  void anEmptyFollowerCopiesWhatAnUncleanLeaderWritesBelowItsEnd() throws Exception {
    ReplicaCluster cluster = withEmptyFollower();
    cluster.kill(1);
    cluster.elect(2);
    cluster.produce(2, LEADER, "x", "y");
    cluster.produce(2, LEADER, "z");

    cluster.catchUp();

    assertThat(cluster.readable(3)).containsExactly("a", "x", "y", "z");
    assertThat(cluster.node(3).lostTails()).isEmpty();
  }

  @Test
  void anEmptyFollowerInTheElrKeepsItsEnd() throws Exception {
    ReplicaCluster cluster = withEmptyFollower();
    cluster.kill(1);
    cluster.elect(2);
    cluster.produce(2, LEADER, "b", "c");
    CommittedPartition now = cluster.controller.partition;
    cluster.controller.partition =
        new CommittedPartition(
            2,
            now.leaderEpoch(),
            now.partitionEpoch() + 1,
            now.replicas(),
            now.isr(),
            List.of(3),
            3,
            null,
            now.link());
    cluster.publishToAll();

    cluster.fetch(3);

    assertThat(cluster.end(3)).isEqualTo(3);
  }

  @Test
  void aFollowerWithoutEpochsThatIsAheadTruncatesToTheLeadersEnd() throws Exception {
    ReplicaCluster cluster = withOneRecordEverywhere();
    PartitionFollower follower = cluster.follower(2);
    follower.onFetchResponse(
        follower.position(), LeaderResponse.failed(Errors.OFFSET_OUT_OF_RANGE));
    assertThat(follower.step()).isEqualTo(FollowerStep.LIST_OFFSETS);
    FollowerStep step = follower.onLeaderOffsets(follower.position(), 0, 0);
    assertThat(step).isEqualTo(FollowerStep.AWAIT_TRUNCATION);
    assertThat(cluster.end(2)).as("before its records are kept").isEqualTo(1);
    assertThat(cluster.node(2).afterTruncation(step)).isEqualTo(FollowerStep.FETCH);
    assertThat(cluster.end(2)).isZero();
    assertThat(cluster.node(2).lostTails()).hasSize(1);
    assertThat(cluster.node(2).lostTails().get(0).removed().recordsBelowHighWatermark())
        .isEqualTo(1);
  }

  @Test
  void aTruncationWaitsForARollThatStartsWhileTheCheckpointIsLowered() throws Exception {
    ReplicaCluster cluster = withOneRecordEverywhere();
    ReplicaNode node = cluster.node(2);
    node.log.files().useBackground(node.background);
    ArrayDeque<Runnable> lowered = new ArrayDeque<>();
    node.whenLowered = lowered::add;
    PartitionFollower follower = cluster.follower(2);
    follower.onFetchResponse(
        follower.position(), LeaderResponse.failed(Errors.OFFSET_OUT_OF_RANGE));
    follower.onLeaderOffsets(follower.position(), 5, 9);
    node.log.retention().advanceLogStartOffset(1, 1);
    node.log.retention().deleteOldSegments(1);
    assertThat(node.log.rolls().isRolling()).isTrue();

    node.whenLowered = Runnable::run;
    lowered.remove().run();
    assertThat(node.log.rolls().isRolling()).as("the roll is left to the background").isTrue();
    node.work();
    assertThat(follower.step()).isEqualTo(FollowerStep.FETCH);
    assertThat(cluster.end(2)).isEqualTo(5);
  }

  @Test
  void aFollowerWhoseOffsetTurnsOutToBeInRangeRetriesLater() throws Exception {
    ReplicaCluster cluster = withOneRecordEverywhere();
    PartitionFollower follower = cluster.follower(2);
    follower.onFetchResponse(
        follower.position(), LeaderResponse.failed(Errors.OFFSET_OUT_OF_RANGE));
    assertThat(follower.onLeaderOffsets(follower.position(), 0, 5))
        .isEqualTo(FollowerStep.BACK_OFF);
    assertThat(follower.step()).isEqualTo(FollowerStep.FETCH);
    assertThat(cluster.end(2)).isEqualTo(1);
  }

  @Test
  void anUndefinedEpochIsNotADivergence() throws Exception {
    // KAFKA-9840
    ReplicaCluster cluster = withOneRecordEverywhere();
    PartitionFollower follower = cluster.follower(2);
    assertThat(follower.onFetchResponse(follower.position(), diverging(-1, -1)))
        .isEqualTo(FollowerStep.BACK_OFF);
    assertThat(cluster.end(2)).isEqualTo(1);
  }

  @Test
  void aDivergenceThatTruncatesNothingDoesNotCauseAFetchLoop() throws Exception {
    ReplicaCluster cluster = withOneRecordEverywhere();
    PartitionFollower follower = cluster.follower(2);
    assertThat(follower.onFetchResponse(follower.position(), diverging(0, 1)))
        .isEqualTo(FollowerStep.BACK_OFF);
    assertThat(cluster.end(2)).isEqualTo(1);
  }

  @Test
  void aFollowerWithoutTheLeadersEpochTruncatesToTheEndOfItsNextLowerEpoch() throws Exception {
    // KIP-279: own epochs 0 and 2, the leader's 0, 1 and 3
    ReplicaCluster cluster = new ReplicaCluster(2, 1).start();
    PartitionFollower follower = cluster.follower(2);
    follower.onLeader(1, 3);
    follower.onFetchResponse(follower.position(), records(0, batch(0, 0, "a", "b")));
    follower.onFetchResponse(follower.position(), records(0, batch(2, 2, "c")));
    assertThat(follower.position().lastFetchedEpoch()).isEqualTo(2);
    cluster.node(2).afterTruncation(follower.onFetchResponse(follower.position(), diverging(1, 5)));
    assertThat(cluster.end(2)).isEqualTo(2);
    assertThat(follower.log().epochs().epochStarts()).containsExactly(new EpochStart(0, 0));
  }

  @Test
  void aLeaderChangeWhileATailIsBeingSavedCancelsTheTruncation() throws Exception {
    for (int works = 0; works < 3; works++) {
      ReplicaCluster cluster = withOneRecordEverywhere();
      PartitionFollower follower = cluster.follower(2);
      FetchPosition asked = follower.position();
      assertThat(follower.onFetchResponse(asked, diverging(0, 0)))
          .isEqualTo(FollowerStep.AWAIT_TRUNCATION);
      for (int i = 0; i < works; i++) {
        cluster.node(2).background.runNext();
      }
      if (follower.step() == FollowerStep.AWAIT_TRUNCATION) {
        follower.onLeader(1, 1);
        cluster.node(2).work();
        assertThat(follower.step()).isEqualTo(FollowerStep.FETCH);
        assertThat(cluster.end(2)).as("after %d works", works).isEqualTo(1);
        assertThat(cluster.node(2).lostTails()).isEmpty();
        assertThat(follower.log().dir().list()).noneMatch(name -> name.contains("losttail"));
      }
    }
  }

  @Test
  void aFollowerThatIsElectedDuringATruncationLeadsOnceThatIsDurable() throws Exception {
    ReplicaCluster cluster = withOneRecordEverywhere();
    ReplicaNode node = cluster.node(2);
    PartitionFollower follower = cluster.follower(2);
    follower.onFetchResponse(follower.position(), diverging(0, 0));
    while (cluster.end(2) > 0) {
      node.background.runNext();
    }
    assertThat(follower.step()).isEqualTo(FollowerStep.AWAIT_TRUNCATION);

    cluster.elect(2);
    assertThat(node.replica.leader()).isNull();
    node.work();
    assertThat(node.replica.leader()).isNotNull();

    node.disk.powerLoss(1);
    node.open();
    assertThat(cluster.end(2)).isZero();
  }

  @Test
  void aTruncationIsRetriedIfItsTailCannotBeSaved() throws Exception {
    ReplicaCluster cluster = withOneRecordEverywhere();
    PartitionFollower follower = cluster.follower(2);
    cluster.node(2).disk.faults().failNext(DiskFaults.Change.WRITE, 0);
    FollowerStep step = follower.onFetchResponse(follower.position(), diverging(0, 0));
    assertThat(cluster.node(2).afterTruncation(step)).isEqualTo(FollowerStep.AWAIT_RETRY);
    assertThat(cluster.end(2)).isEqualTo(1);
    cluster.timers.advanceMs(1_000);
    assertThat(follower.step()).isEqualTo(FollowerStep.FETCH);
    cluster.node(2).afterTruncation(follower.onFetchResponse(follower.position(), diverging(0, 0)));
    assertThat(cluster.end(2)).isZero();
    assertThat(cluster.node(2).lostTails()).hasSize(1);
  }

  @Test
  void transientErrorsAreFollowedByABackoff() throws Exception {
    ReplicaCluster cluster = withOneRecordEverywhere();
    PartitionFollower follower = cluster.follower(2);
    for (Errors error :
        new Errors[] {
          Errors.UNKNOWN_LEADER_EPOCH,
          Errors.NOT_LEADER_OR_FOLLOWER,
          Errors.UNKNOWN_TOPIC_ID,
          Errors.KAFKA_STORAGE_ERROR,
          Errors.NETWORK_EXCEPTION
        }) {
      assertThat(follower.onFetchResponse(follower.position(), LeaderResponse.failed(error)))
          .isEqualTo(FollowerStep.BACK_OFF);
      assertThat(follower.step()).isEqualTo(FollowerStep.FETCH);
    }
  }

  @Test
  void aFencedFollowerWaitsForNewerMetadata() throws Exception {
    ReplicaCluster cluster = withOneRecordEverywhere();
    PartitionFollower follower = cluster.follower(2);
    assertThat(
            follower.onFetchResponse(
                follower.position(), LeaderResponse.failed(Errors.FENCED_LEADER_EPOCH)))
        .isEqualTo(FollowerStep.AWAIT_METADATA);
    follower.onLeader(1, 0);
    assertThat(follower.step()).isEqualTo(FollowerStep.AWAIT_METADATA);
    follower.onLeader(1, 1);
    assertThat(follower.step()).isEqualTo(FollowerStep.FETCH);
  }

  @Test
  void aDiskFailureStopsTheFollower() throws Exception {
    ReplicaCluster cluster = withOneRecordEverywhere();
    PartitionFollower follower = cluster.follower(2);
    cluster.node(2).disk.faults().failNext(DiskFaults.Change.WRITE, 0);
    FetchPosition asked = follower.position();
    assertThatThrownBy(() -> follower.onFetchResponse(asked, records(1, batch(1, 0, "b"))))
        .isInstanceOf(IOException.class);
    assertThat(follower.step()).isEqualTo(FollowerStep.NONE);
  }

  @Test
  void aNewRoleOnASyncingTopicSeesTheSyncThatThePreviousRoleStarted() throws Exception {
    ReplicaCluster cluster =
        new ReplicaCluster(2, 1).logConfig(LogConfig.defaults().withFlushMessages(1)).start();
    cluster.produce(1, LEADER, "a");
    cluster.elect(2);
    assertThat(cluster.follower(1).step()).isEqualTo(FollowerStep.AWAIT_SYNC);
    cluster.node(1).work();
    assertThat(cluster.follower(1).step()).isEqualTo(FollowerStep.FETCH);
  }

  @Test
  void aConsumerBeyondTheFollowersEndGetsARetriableError() throws Exception {
    // KIP-392
    ReplicaCluster cluster = withOneRecordEverywhere();
    cluster.produce(1, LEADER, "b");
    cluster.fetch(2);
    PartitionFollower follower = cluster.follower(2);
    assertThat(follower.highWatermark()).isEqualTo(1);
    assertThat(follower.checkConsumerOffset(0)).isEqualTo(Errors.NONE);
    assertThat(follower.checkConsumerOffset(2)).isEqualTo(Errors.NONE);
    assertThat(follower.checkConsumerOffset(3)).isEqualTo(Errors.OFFSET_NOT_AVAILABLE);
    follower.log().retention().advanceLogStartOffset(1, 1);
    assertThat(follower.checkConsumerOffset(0)).isEqualTo(Errors.OFFSET_OUT_OF_RANGE);
  }

  @Test
  void aWaitingReaderIsWokenByReplication() throws Exception {
    // KAFKA-14334
    ReplicaCluster cluster = withOneRecordEverywhere();
    long[] heard = {-1};
    cluster
        .follower(2)
        .addListener(moved -> {
          heard[0] = moved.highWatermark();
          return true;
        });
    cluster.produce(1, LEADER, "b");
    cluster.fetch(2);
    assertThat(heard[0]).isEqualTo(-1);
    cluster.fetch(2);
    assertThat(heard[0]).isEqualTo(2);
  }

  /** A deposed leader's successor may have records of an epoch that the deposed one never saw. */
  @Test
  void aBatchOfAnEarlierEpochThanWasAnnouncedIsRejected() throws Exception {
    ReplicaCluster cluster = withOneRecordEverywhere();
    PartitionFollower follower = cluster.follower(2);
    follower.onLeader(1, 5);
    for (int epoch : List.of(3, 5)) {
      List<EpochStart> announced = List.of(new EpochStart(0, 0), new EpochStart(5, 1));
      follower.onFetchResponse(
          follower.position(),
          new LeaderResponse(
              Errors.NONE,
              1,
              0,
              2,
              null,
              batch(1, epoch, "b"),
              false,
              false,
              new AnnouncedRange(announced, 2, List.of()),
              null,
              null));
      assertThat(cluster.end(2)).isEqualTo(epoch == 5 ? 2 : 1);
    }
    assertThat(follower.onFetchResponse(follower.position(), records(1, batch(2, 3, "c"))))
        .isEqualTo(FollowerStep.BACK_OFF);
  }

  @Test
  void aCopyDoesNotWaitForItsManifestAtEachResponseOfALeaderWithoutMarks() throws Exception {
    ReplicaCluster cluster = withOneRecordEverywhere();
    PartitionFollower follower = cluster.follower(2);
    follower.log().updateConfig(follower.log().config().withCompact(true));
    follower.log().manifest().apply(new LogEdit.RaiseMark(new CompactionMark(50, 0, 0, 50, 0)));

    for (int offset = 1; offset < 4; offset++) {
      follower.onFetchResponse(follower.position(), records(60 + offset, batch(offset, 0, "v")));
    }

    assertThat(cluster.end(2)).isEqualTo(4);
  }
}
