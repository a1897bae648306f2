package dev.tidemark.replica.fetch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.log.common.LogConfig;
import dev.tidemark.replica.FetchHold;
import dev.tidemark.replica.FollowerStep;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.StoredRecord;
import dev.tidemark.replica.isr.CommittedPartition;
import dev.tidemark.replica.isr.LagRule;
import dev.tidemark.replica.isr.ReplicaRounds;
import dev.tidemark.virtual.VirtualTimers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Both sides of a fetch session, with serialization and latency between them. */
class ReplicaFetchSessionTest {
  private static final long LINGER_MS = ReplicaSessionConfig.defaults().highWatermarkLingerMs();
  private static final long ROUND_TRIP_MS = 2 * Wire.LATENCY_MS;

  private final TwoBrokers brokers = new TwoBrokers();
  private final VirtualTimers timers = brokers.timers;
  private final ReplicaRounds rounds = new ReplicaRounds(brokers.context(1).clock(), timers);
  private ReplicaSessionConfig serving = ReplicaSessionConfig.defaults();
  private ReplicaFetcherConfig fetching = ReplicaFetcherConfig.defaults();
  private ReplicaFetchSession session;
  private Wire wire;
  private ReplicaFetcher fetcher;
  private Runnable beforeLookup = () -> {};

  private void start(int partitions) throws IOException {
    LedPartitions source =
        new LedPartitions() {
          @Override
          public PartitionLeader find(Uuid topicId, int partition) {
            beforeLookup.run();
            PartitionLeader leader = brokers.leaders.get(partition);
            return leader == null || leader.isStopped() ? null : leader;
          }

          @Override
          public Errors missing(Uuid topicId, int partition, int leaderEpoch) {
            return Errors.NOT_LEADER_OR_FOLLOWER;
          }
        };
    session =
        new ReplicaFetchSession(
            source, serving, brokers.leaderThrottle, brokers.context(1), rounds);
    wire = new Wire(brokers, session);
    fetcher = brokers.newFetcher(fetching, wire);
    for (int i = 0; i < partitions; i++) {
      fetcher.add(brokers.addPartition());
    }
    timers.advanceMs(fetching.maxWaitMs() + 10);
  }

  @Test
  void aWaitingFetchCompletesAsSoonAsRecordsArrive() throws Exception {
    start(1);
    brokers.produce(0, "a");
    timers.advanceMs(Wire.LATENCY_MS);
    assertThat(brokers.end(0)).isEqualTo(1);
    timers.advanceMs(Wire.LATENCY_MS);
    assertThat(brokers.leaders.get(0).highWatermark()).isEqualTo(1);
  }

  @Test
  void recordsAreSentAlthoughTheirFirstReadThrew() throws Exception {
    start(1);
    brokers.produce(0, "a");
    beforeLookup =
        () -> {
          beforeLookup = () -> {};
          throw new IllegalStateException("a bug");
        };

    assertThatThrownBy(() -> timers.advanceMs(1)).hasMessage("a bug");
    timers.advanceMs(10L * fetching.maxWaitMs());

    assertThat(brokers.end(0)).isEqualTo(1);
  }

  @Test
  void manyChangedPartitionsAreReadInSteps() throws Exception {
    int partitions = 1_200;
    start(partitions);
    for (int i = 0; i < partitions; i++) {
      brokers.produce(i, "a");
    }
    long before = session.reads();
    while (session.reads() == before) {
      timers.runNext();
    }
    assertThat(session.reads() - before).isEqualTo(1_000);

    brokers.produce(0, "after its turn");
    timers.advanceMs(3 * ROUND_TRIP_MS);
    assertThat(List.of(brokers.end(0), brokers.end(partitions - 1))).containsExactly(2L, 1L);
  }

  @Test
  void recordsOutsideThePageCacheFollowWhenLoadedAndDelayNoOthers() throws Exception {
    start(2);
    brokers.produce(0, "cold");
    brokers.leaderCache.evictAll();
    brokers.produce(1, "hot");
    timers.advanceMs(3L * fetching.maxWaitMs());
    assertThat(List.of(brokers.end(0), brokers.end(1))).containsExactly(0L, 1L);
    assertThat(brokers.background.size()).isEqualTo(1);
    brokers.background.runNext();
    timers.advanceMs(2 * ROUND_TRIP_MS);
    assertThat(brokers.end(0)).isEqualTo(1);
    assertThat(brokers.leaderCache.coldReads).isEmpty();
  }

  @Test
  void aHighWatermarkChangeAloneIsSentAfterTheLinger() throws Exception {
    start(1);
    brokers.produce(0, "a");
    timers.advanceMs(ROUND_TRIP_MS + LINGER_MS);
    assertThat(brokers.followers.get(0).highWatermark()).isZero();
    timers.advanceMs(Wire.LATENCY_MS);
    assertThat(brokers.followers.get(0).highWatermark()).isEqualTo(1);
  }

  /**
   * The follower dropped the first response with it, because the request was from the previous
   * epoch.
   */
  @Test
  void aHighWatermarkThatCoincidesWithANewEpochIsSentAgain() throws Exception {
    start(1);
    brokers.produce(0, "a");
    timers.advanceMs(ROUND_TRIP_MS + LINGER_MS);
    brokers
        .leaders
        .get(0)
        .onCommitted(new CommittedPartition(1, 1, 1, TwoBrokers.REPLICAS, TwoBrokers.REPLICAS));
    brokers.followers.get(0).onLeader(1, 1);
    timers.advanceMs(10L * fetching.maxWaitMs());
    assertThat(brokers.followers.get(0).highWatermark()).isEqualTo(1);
  }

  /** Without the repeated error, the follower would wait forever. */
  @Test
  void aLeaderThatIsElectedBetweenTheStepsLearnsTheFollowersPosition() throws Exception {
    int last = 1_100;
    start(last + 1);
    fetcher.stop();
    brokers.produce(last, "a");
    PartitionLeader late = brokers.leaders.remove(last);
    var topic = new FetchRequestData.FetchTopic().setTopicId(TwoBrokers.TOPIC_ID);
    for (int i = 0; i <= last; i++) {
      topic
          .partitions()
          .add(
              new FetchRequestData.FetchPartition()
                  .setPartition(i)
                  .setCurrentLeaderEpoch(late.leaderEpoch())
                  .setFetchOffset(i == last ? 1 : 0));
    }
    var request =
        new FetchRequestData().setSessionEpoch(0).setMaxWaitMs(500).setTopics(List.of(topic));
    request.replicaState().setReplicaId(2);

    session.onFetch(request, response -> {});
    brokers.leaders.put(last, late);
    timers.advanceMs(1);

    assertThat(late.highWatermark()).isEqualTo(1);
  }

  @Test
  void anErrorThatCoincidesWithANewEpochIsSentAgain() throws Exception {
    start(1);
    brokers
        .leaders
        .get(0)
        .onCommitted(new CommittedPartition(1, 2, 1, TwoBrokers.REPLICAS, TwoBrokers.REPLICAS));
    brokers.followers.get(0).onLeader(1, 1);
    timers.advanceMs(2 * ROUND_TRIP_MS);
    assertThat(brokers.followers.get(0).step()).isEqualTo(FollowerStep.AWAIT_METADATA);
  }

  @Test
  void aHighWatermarkIsSentWithRecordsThatArriveDuringTheLinger() throws Exception {
    start(1);
    brokers.produce(0, "a");
    timers.advanceMs(ROUND_TRIP_MS + LINGER_MS / 2);
    int answers = wire.responses.size();
    brokers.produce(0, "b");
    timers.advanceMs(Wire.LATENCY_MS);
    assertThat(brokers.followers.get(0).highWatermark()).isEqualTo(1);
    assertThat(wire.responses).hasSize(answers + 1);
  }

  @Test
  void appendsToManyPartitionsInOneEventShareOneResponse() throws Exception {
    start(10);
    int answers = wire.responses.size();
    for (int i = 0; i < 10; i++) {
      brokers.produce(i, "a");
    }
    timers.advanceMs(Wire.LATENCY_MS);
    assertThat(wire.responses).hasSize(answers + 1);
    for (int i = 0; i < 10; i++) {
      assertThat(brokers.end(i)).isEqualTo(1);
    }
  }

  @Test
  void onlyChangedPartitionsAreRead() throws Exception {
    start(500);
    long before = session.reads();
    brokers.produce(250, "a");
    timers.advanceMs(100);
    assertThat(brokers.followers.get(250).highWatermark()).isEqualTo(1);
    assertThat(session.reads() - before).isBetween(2L, 6L);

    long idle = session.reads();
    timers.advanceMs(10L * fetching.maxWaitMs());
    assertThat(session.reads()).isEqualTo(idle);
    FetchRequestData last = wire.requests.get(wire.requests.size() - 1);
    assertThat(last.topics()).isEmpty();
  }

  @Test
  void aLongIdleFollowerIsNotLaggingAtTheNextWrite() throws Exception {
    start(1);
    brokers.produce(0, "a");
    timers.advanceMs(10 * LagRule.defaults().timeMaxMs());
    brokers.produce(0, "b");
    brokers.leaders.get(0).checkIsr();
    assertThat(brokers.proposals).isEmpty();
  }

  @Test
  void anIdleSessionFetchesOncePerMaxWait() throws Exception {
    start(3);
    int before = wire.requests.size();
    timers.advanceMs(10 * (fetching.maxWaitMs() + ROUND_TRIP_MS));
    assertThat(wire.requests.size() - before).isBetween(9, 11);
  }

  @Test
  void aFetchBelowMinBytesWaitsForMaxWait() throws Exception {
    fetching = new ReplicaFetcherConfig(500, 1000, 1 << 20, 1 << 20, 1000, 30_000, 10);
    start(1);
    brokers.produce(0, "a");
    timers.advanceMs(400);
    assertThat(brokers.end(0)).isZero();
    timers.advanceMs(150);
    assertThat(brokers.end(0)).isEqualTo(1);
    brokers.produce(0, "x".repeat(600));
    timers.advanceMs(ROUND_TRIP_MS + Wire.LATENCY_MS);
    assertThat(brokers.end(0)).isEqualTo(2);
  }

  @Test
  void aPartitionThatDidNotFitIsFirstInTheNextResponse() throws Exception {
    fetching = new ReplicaFetcherConfig(500, 1, 2000, 2000, 1000, 30_000, 10);
    start(5);
    for (int i = 0; i < 5; i++) {
      brokers.produce(i, "x".repeat(700));
    }
    List<Long> ends = new ArrayList<>();
    for (int round = 0; round < 6; round++) {
      timers.advanceMs(ROUND_TRIP_MS);
    }
    for (int i = 0; i < 5; i++) {
      ends.add(brokers.end(i));
    }
    assertThat(ends).containsOnly(1L);
  }

  @Test
  void steadyWritesToAllPartitionsArriveWholeAndInOrder() throws Exception {
    start(6);
    for (int i = 0; i < 300; i++) {
      brokers.produce(i % 6, "v" + i);
      if (i % 7 == 0) {
        timers.advanceMs(1);
      }
    }
    timers.advanceMs(200);
    for (int i = 0; i < 6; i++) {
      assertThat(StoredRecord.bytes(brokers.followers.get(i).log(), 50))
          .isEqualTo(StoredRecord.bytes(brokers.leaders.get(i).log(), 50));
      assertThat(brokers.followers.get(i).highWatermark()).isEqualTo(50);
    }
  }

  @Test
  void aLossOfLeadershipIsReportedAtOnce() throws Exception {
    start(2);
    int answers = wire.responses.size();
    brokers.leaders.get(1).stop();
    timers.advanceMs(Wire.LATENCY_MS);
    assertThat(wire.responses).hasSize(answers + 1);
    FetchResponseData last = wire.responses.get(answers);
    assertThat(last.responses().get(0).partitions().get(0).errorCode())
        .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER.code());
    brokers.produce(0, "goes on");
    timers.advanceMs(ROUND_TRIP_MS + Wire.LATENCY_MS);
    assertThat(brokers.end(0)).isEqualTo(1);
  }

  @Test
  void aNewLeaderEpochIsReportedAtOnce() throws Exception {
    start(1);
    brokers
        .leaders
        .get(0)
        .onCommitted(new CommittedPartition(1, 1, 1, TwoBrokers.REPLICAS, TwoBrokers.REPLICAS));
    timers.advanceMs(Wire.LATENCY_MS);
    FetchResponseData last = wire.responses.get(wire.responses.size() - 1);
    assertThat(last.responses().get(0).partitions().get(0).errorCode())
        .isEqualTo(Errors.FENCED_LEADER_EPOCH.code());
    brokers.followers.get(0).onLeader(1, 1);
    brokers.produce(0, "a");
    timers.advanceMs(fetching.maxWaitMs() + 100L);
    assertThat(brokers.followers.get(0).highWatermark()).isEqualTo(1);
  }

  @Test
  void aNewSessionRecoversFromALostResponse() throws Exception {
    start(2);
    wire.cut = true;
    brokers.produce(1, "a");
    timers.advanceMs(10);
    wire.cut = false;
    assertThat(brokers.end(1)).isZero();
    timers.advanceMs(fetching.timeoutMs() + fetching.backoffMs() + 100);
    assertThat(brokers.end(1)).isEqualTo(1);
    assertThat(brokers.followers.get(1).highWatermark()).isEqualTo(1);
  }

  @Test
  void aSyncingFollowerIsServedAsSoonAsItHasSynced() throws Exception {
    brokers.followerSettings = LogConfig.defaults().withFlushMessages(1);
    start(2);
    brokers.produce(0, "a");
    timers.advanceMs(Wire.LATENCY_MS);
    assertThat(brokers.end(0)).isEqualTo(1);
    timers.advanceMs(3);
    assertThat(brokers.leaders.get(0).followerEndOffset(2)).isZero();
    brokers.background.runNext();
    timers.advanceMs(Wire.LATENCY_MS);
    assertThat(brokers.leaders.get(0).highWatermark()).isEqualTo(1);
  }

  @Test
  void aFetchOfAnotherSessionIsRejected() throws Exception {
    start(1);
    List<Short> errors = new ArrayList<>();
    session.onFetch(
        new FetchRequestData().setSessionId(99).setSessionEpoch(1),
        answer -> errors.add(answer.errorCode()));
    session.onFetch(
        new FetchRequestData().setSessionId(1).setSessionEpoch(77),
        answer -> errors.add(answer.errorCode()));
    assertThat(errors)
        .containsExactly(
            Errors.FETCH_SESSION_ID_NOT_FOUND.code(), Errors.INVALID_FETCH_SESSION_EPOCH.code());
  }

  @Test
  void aPartitionThatLeavesTwiceBetweenRequestsLeavesTheLeadersSession() throws Exception {
    start(2);
    List.of(FetchHold.HELD, FetchHold.NONE, FetchHold.HELD).forEach(brokers.followers.get(0)::hold);
    timers.advanceMs(2L * fetching.maxWaitMs());
    wire.responses.clear();

    brokers.produce(0, "a");
    timers.advanceMs(2L * fetching.maxWaitMs());

    assertThat(wire.responses).isNotEmpty().allMatch(response -> response.responses().isEmpty());
  }

  @Test
  void aFetchThatWasInFlightConfirmsNoLaterRound() throws Exception {
    start(1);
    PartitionLeader leader = brokers.leaders.get(0);
    long first = rounds.request();
    timers.advanceMs(Wire.LATENCY_MS);

    long second = rounds.request();
    timers.advanceMs(Wire.LATENCY_MS);

    assertThat(leader.hasConfirmedRound(first)).isTrue();
    assertThat(leader.hasConfirmedRound(second)).isFalse();
    timers.advanceMs(ROUND_TRIP_MS);
    assertThat(leader.hasConfirmedRound(second)).isTrue();
  }

  @Test
  void aFollowerConfirmsOnlyThePartitionsThatItFollowsInTheSameEpoch() throws Exception {
    start(3);
    fetcher.remove(brokers.followers.get(0));
    brokers.followers.get(1).onLeader(1, brokers.leaders.get(1).leaderEpoch() + 1);

    long round = rounds.request();
    timers.advanceMs(3 * ROUND_TRIP_MS);

    assertThat(IntStream.range(0, 3).filter(i -> brokers.leaders.get(i).hasConfirmedRound(round)))
        .containsExactly(2);
  }
}
