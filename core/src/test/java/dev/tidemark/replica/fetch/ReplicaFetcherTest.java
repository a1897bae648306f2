package dev.tidemark.replica.fetch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.log.common.LogConfig;
import dev.tidemark.replica.PartitionFollower;
import dev.tidemark.replica.StoredRecord;
import dev.tidemark.replica.isr.CommittedPartition;
import dev.tidemark.virtual.DiskFaults;
import dev.tidemark.virtual.VirtualTimers;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class ReplicaFetcherTest {
  private static final ReplicaFetcherConfig CONFIG = ReplicaFetcherConfig.defaults();

  private final TwoBrokers brokers = new TwoBrokers();
  private final FakeLeader leader = new FakeLeader(TwoBrokers.TOPIC_ID, brokers.leaders);
  private final VirtualTimers timers = brokers.timers;
  private final List<PartitionFollower> followers = brokers.followers;
  private ReplicaFetcher fetcher;

  private void start(int partitions) throws IOException {
    fetcher = brokers.newFetcher(CONFIG, leader);
    for (int i = 0; i < partitions; i++) {
      fetcher.add(brokers.addPartition());
    }
  }

  private void produce(int partition, String... values) throws Exception {
    brokers.produce(partition, values);
  }

  private long end(int partition) {
    return brokers.end(partition);
  }

  private void respondToAll(int rounds) throws Exception {
    for (int i = 0; i < rounds && !leader.fetches.isEmpty(); i++) {
      leader.respondToFetch();
    }
  }

  @Test
  void oneFetchAtATimeIsInFlightAndTheFirstNamesAll() throws Exception {
    start(3);
    assertThat(leader.fetches).hasSize(1);
    assertThat(leader.named()).containsExactly(0);
    leader.respondToFetch();
    assertThat(leader.fetches).hasSize(1);
    assertThat(leader.named()).containsExactly(1, 2);
    assertThat(leader.last().replicaState().replicaId()).isEqualTo(2);
    assertThat(leader.last().replicaState().replicaEpoch()).isEqualTo(12);
    assertThat(leader.last().maxWaitMs()).isEqualTo(CONFIG.maxWaitMs());
  }

  @Test
  void aRequestNamesOnlyChangedPartitions() throws Exception {
    start(50);
    respondToAll(3);
    assertThat(leader.named()).isEmpty();
    produce(7, "a");
    leader.respondToFetch();
    assertThat(end(7)).isEqualTo(1);
    assertThat(leader.named()).containsExactly(7);
    leader.respondToFetch();
    assertThat(leader.named()).isEmpty();
    assertThat(brokers.leaders.get(7).highWatermark()).isEqualTo(1);
    assertThat(followers.get(7).highWatermark()).isEqualTo(1);
  }

  @Test
  void allProducedRecordsAreReplicatedByteForByte() throws Exception {
    start(4);
    for (int i = 0; i < 40; i++) {
      produce(i % 4, "v" + i);
      leader.respondToFetch();
    }
    respondToAll(4);
    for (int i = 0; i < 4; i++) {
      assertThat(StoredRecord.bytes(followers.get(i).log(), 10))
          .isEqualTo(StoredRecord.bytes(brokers.leaders.get(i).log(), 10));
      assertThat(followers.get(i).highWatermark()).isEqualTo(10);
    }
  }

  @Test
  void theResponseCarriesTheLeadersLogEndOffset() throws Exception {
    start(1);
    produce(0, "a", "b");
    leader.respondToFetch();
    assertThat(followers.get(0).seenLeader().logEndOffset()).isEqualTo(2);
  }

  @Test
  void aPartitionWithAnErrorLeavesTheSessionForAWhile() throws Exception {
    start(2);
    respondToAll(3);
    brokers.leaders.get(0).stop(); // NOT_LEADER_OR_FOLLOWER
    leader.respondToFetch();
    assertThat(leader.forgotten()).containsExactly(0);
    produce(1, "goes on");
    leader.respondToFetch();
    assertThat(end(1)).isEqualTo(1);
    timers.advanceMs(CONFIG.backoffMs());
    leader.respondToFetch();
    assertThat(leader.named()).contains(0);
  }

  @Test
  void aBrokenConnectionIsRetriedLaterWithAFullFetch() throws Exception {
    start(2);
    respondToAll(3);
    leader.fail(Errors.NETWORK_EXCEPTION);
    assertThat(leader.fetches).isEmpty();
    timers.advanceMs(CONFIG.backoffMs() - 1);
    assertThat(leader.fetches).isEmpty();
    timers.advanceMs(1);
    assertThat(leader.named()).containsExactly(0, 1);
    assertThat(leader.last().sessionEpoch()).isZero();
  }

  @Test
  void anExceptionWhileAResponseIsProcessedDoesNotEndFetching() throws Exception {
    start(2);
    respondToAll(3);
    brokers
        .followerDisk
        .faults()
        .failWhere(path -> {
          throw new IllegalStateException("injected");
        });
    produce(0, "a");
    produce(1, "b");
    assertThatThrownBy(leader::respondToFetch).hasMessage("injected");
    brokers.followerDisk.faults().failWhere(path -> false);

    timers.advanceMs(CONFIG.backoffMs());
    respondToAll(2);
    assertThat(end(1)).isEqualTo(1);
  }

  @Test
  void aResponseThatArrivesAfterTheTimeoutIsIgnored() throws Exception {
    start(1);
    produce(0, "a");
    timers.advanceMs(CONFIG.timeoutMs());
    assertThat(leader.drops).isEqualTo(1);
    leader.respondToFetch(); // far too late
    assertThat(end(0)).isZero();
    assertThat(leader.fetches).isEmpty();
    timers.advanceMs(CONFIG.backoffMs());
    leader.respondToFetch();
    assertThat(end(0)).isEqualTo(1);
  }

  @Test
  void aSessionThatTheLeaderLostIsRecreatedAtOnceButNotInALoop() throws Exception {
    start(2);
    respondToAll(3);
    leader.forgetSession();
    leader.respondToFetch();
    assertThat(leader.last().sessionEpoch()).isZero();
    assertThat(leader.last().sessionId()).isZero();
    assertThat(leader.named()).containsExactly(0, 1);
    leader.respondToFetch();
    assertThat(leader.last().sessionEpoch()).isEqualTo(1);
  }

  @Test
  void aLeaderWithoutAFreeSessionSlotGetsFullFetches() throws Exception {
    leader.grantsSessions = false;
    start(2);
    respondToAll(3);
    assertThat(leader.named()).containsExactly(0, 1);
    assertThat(leader.last().sessionEpoch()).isZero();
    produce(1, "a");
    leader.respondToFetch();
    assertThat(end(1)).isEqualTo(1);
  }

  @Test
  void aRemovedPartitionIsForgottenAndItsResponseIgnored() throws Exception {
    start(2);
    respondToAll(3);
    produce(0, "a");
    fetcher.remove(followers.get(0));
    leader.respondToFetch();
    assertThat(end(0)).isZero();
    assertThat(leader.forgotten()).containsExactly(0);
  }

  @Test
  void aFollowerOutsideTheLeadersLogSendsListOffsets() throws Exception {
    start(1);
    respondToAll(2);
    for (int i = 0; i < 4; i++) {
      produce(0, "v" + i);
    }
    brokers.leaders.get(0).log().truncation().truncateFullyAndStartAt(4);
    produce(0, "after");
    leader.respondToFetch();
    assertThat(leader.questions).hasSize(1);
    assertThat(leader.fetches).isEmpty(); // nothing else to fetch
    leader.respondToListOffsets();
    assertThat(followers.get(0).log().logStartOffset()).isEqualTo(4);
    assertThat(leader.fetches).as("until the truncation is durable").isEmpty();
    brokers.background.runNext();
    leader.respondToFetch();
    assertThat(end(0)).isEqualTo(5);
  }

  /** Otherwise a leader whose log start offset advances within the max wait is never caught. */
  @Test
  void whileAFollowerListsOffsetsOrTruncatesNoFetchWaitsAtTheLeader() throws Exception {
    start(2);
    respondToAll(2);
    brokers.leaders.get(0).log().truncation().truncateFullyAndStartAt(4);
    leader.respondToFetch();
    assertThat(leader.questions).hasSize(1);
    assertThat(leader.fetches).as("while ListOffsets is in flight").isEmpty();

    leader.respondToListOffsets();
    assertThat(leader.fetches).as("while the truncation is written").isEmpty();
    produce(1, "a");
    timers.runNext(); // queues the deletion of the truncated files
    timers.runNext();
    assertThat(leader.last().maxWaitMs()).isZero();
    leader.respondToFetch();
    assertThat(end(1)).isEqualTo(1);
    leader.respondToFetch();

    brokers.background.runNext();
    assertThat(leader.named()).containsExactly(0);
    assertThat(leader.last().maxWaitMs()).isEqualTo(CONFIG.maxWaitMs());
  }

  @Test
  void aListOffsetsRequestWithoutAResponseIsRetried() throws Exception {
    start(1);
    brokers.leaders.get(0).log().truncation().truncateFullyAndStartAt(4);
    leader.respondToFetch();
    assertThat(leader.questions).hasSize(1);
    timers.advanceMs(CONFIG.timeoutMs());
    timers.advanceMs(CONFIG.backoffMs());
    leader.respondToFetch();
    assertThat(leader.questions).hasSize(2);
    leader.respondToListOffsets(); // the response to the first request, far too late
    assertThat(followers.get(0).log().logStartOffset()).isZero();
    leader.respondToListOffsets();
    assertThat(followers.get(0).log().logStartOffset()).isEqualTo(4);
  }

  @Test
  void whileAFollowerSyncsNoFetchWaitsAtTheLeader() throws Exception {
    brokers.followerSettings = LogConfig.defaults().withFlushMessages(1);
    start(2);
    respondToAll(2);
    produce(0, "a");
    leader.respondToFetch();
    assertThat(end(0)).isEqualTo(1);
    assertThat(leader.fetches).isEmpty();
    brokers.background.runNext();
    assertThat(leader.fetches).hasSize(1);
    assertThat(leader.named()).containsExactly(0);
    assertThat(leader.last().topics().get(0).partitions().get(0).fetchOffset()).isEqualTo(1);
  }

  @Test
  void aSlowSyncDoesNotStopTheOtherFollowers() throws Exception {
    brokers.followerSettings = LogConfig.defaults().withFlushMessages(1);
    start(2);
    respondToAll(2);
    produce(0, "a");
    leader.respondToFetch();
    produce(1, "b");

    timers.runNext();
    assertThat(leader.last().maxWaitMs()).isZero();
    leader.respondToFetch();
    assertThat(end(1)).isEqualTo(1);
  }

  @Test
  void aFollowerAppendsItsRecordsAndReportsThemAsSoonAsItsLogHasRolled() throws Exception {
    brokers.followerSettings = LogConfig.defaults().withSegmentBytes(1024);
    start(2);
    followers.get(0).log().files().useBackground(brokers.background);
    produce(0, "a".repeat(300));
    respondToAll(3);
    produce(0, "b".repeat(300));
    leader.respondToFetch();
    assertThat(end(0)).isEqualTo(1);
    assertThat(leader.fetches).as("no request waits at the leader").isEmpty();

    brokers.background.runNext();
    assertThat(end(0)).isEqualTo(2);
    assertThat(leader.named()).containsExactly(0);
    assertThat(followers.get(0).log().files().segmentCount()).isEqualTo(2);
  }

  @Test
  void aNewEpochIsSentToTheLeader() throws Exception {
    start(1);
    respondToAll(2);
    followers.get(0).onLeader(1, 3);
    brokers
        .leaders
        .get(0)
        .onCommitted(new CommittedPartition(1, 3, 5, TwoBrokers.REPLICAS, TwoBrokers.REPLICAS));
    leader.respondToFetch();
    assertThat(leader.named()).containsExactly(0);
    assertThat(leader.last().topics().get(0).partitions().get(0).currentLeaderEpoch()).isEqualTo(3);
  }

  @Test
  void anOldEpochsResponseIsIgnoredAlthoughAnotherPartitionFailsInIt() throws Exception {
    brokers.followerSettings = LogConfig.defaults().withFlushMessages(1);
    start(2);
    respondToAll(2);
    produce(0, "a");
    produce(1, "of the old epoch");
    followers.get(1).onLeader(1, 3);
    // The first write is the append, and the second the epoch file of its flush.
    brokers.followerDisk.faults().failNext(DiskFaults.Change.WRITE, 1);

    leader.respondToFetch();

    assertThat(followers.get(0).log().failure()).startsWith("flush failed");
    assertThat(end(1)).isZero();
    assertThat(leader.named()).containsExactly(1);
  }

  @Test
  void afterShutdownNothingIsFetchedAndResponsesAreIgnored() throws Exception {
    start(1);
    produce(0, "a");
    fetcher.stop();
    leader.respondToFetch();
    assertThat(end(0)).isZero();
    timers.advanceMs(CONFIG.timeoutMs());
    assertThat(leader.fetches).isEmpty();
  }

  @Test
  void theOthersFetchAsUsualWhileAFailedTruncationAwaitsItsRetry() throws Exception {
    start(2);
    produce(0, "a");
    respondToAll(4);
    brokers.followerDisk.faults().failNext(DiskFaults.Change.WRITE, 0);
    followers.get(0).discardFrom(0);
    while (brokers.background.size() > 0) {
      brokers.background.runNext();
    }
    assertThat(end(0)).isEqualTo(1);

    leader.respondToFetch();

    assertThat(leader.fetches).hasSize(1);
    assertThat(leader.last().maxWaitMs()).isEqualTo(CONFIG.maxWaitMs());
  }
}
