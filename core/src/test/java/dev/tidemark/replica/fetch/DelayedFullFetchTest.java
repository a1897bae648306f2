package dev.tidemark.replica.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.Batches;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.ReplicaMarks;
import dev.tidemark.replica.isr.CommittedPartition;
import dev.tidemark.replica.isr.ReplicaRounds;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A Fetch that starts a session may have been sent before its follower truncated. */
class DelayedFullFetchTest implements LedPartitions {
  private final TwoBrokers brokers = new TwoBrokers();
  private final List<FetchResponseData> responses = new ArrayList<>();
  private int minBytes = 1;
  private PartitionLeader leader;
  private ReplicaFetchSession session;

  @Override
  public PartitionLeader find(Uuid topicId, int partition) {
    return leader;
  }

  @Override
  public Errors missing(Uuid topicId, int partition, int leaderEpoch) {
    return Errors.NOT_LEADER_OR_FOLLOWER;
  }

  @BeforeEach
  void start() throws Exception {
    brokers.addPartition();
    brokers.produce(0, "a");
    leader = brokers.leaders.get(0);
    session =
        new ReplicaFetchSession(
            this,
            ReplicaSessionConfig.defaults(),
            brokers.leaderThrottle,
            brokers.context(1),
            new ReplicaRounds(brokers.context(1).clock(), brokers.context(1).timers()));
  }

  private FetchRequestData request() {
    return new FetchRequestData()
        .setReplicaState(new FetchRequestData.ReplicaState().setReplicaId(2).setReplicaEpoch(12))
        .setMaxWaitMs(500)
        .setMinBytes(minBytes)
        .setMaxBytes(1 << 20);
  }

  private void startSessionAt(long offset) {
    startSessionAt(offset, 0);
  }

  private void startSessionAt(long offset, int lastEpoch) {
    var partition =
        new FetchRequestData.FetchPartition()
            .setCurrentLeaderEpoch(leader.leaderEpoch())
            .setFetchOffset(offset)
            .setLastFetchedEpoch(lastEpoch)
            .setLogStartOffset(0)
            .setPartitionMaxBytes(1 << 20);
    var topic =
        new FetchRequestData.FetchTopic()
            .setTopicId(TwoBrokers.TOPIC_ID)
            .setPartitions(List.of(partition));
    session.onFetch(request().setSessionEpoch(0).setTopics(List.of(topic)), responses::add);
  }

  private void continueSession() {
    int id = responses.get(responses.size() - 1).sessionId();
    session.onFetch(request().setSessionId(id).setSessionEpoch(1), responses::add);
  }

  private void leadAsMirror() {
    leader.stop();
    TopicLink link = new TopicLink("link", TopicLink.State.MIRROR, List.of(), 0);
    List<Integer> all = TwoBrokers.REPLICAS;
    CommittedPartition mirror = new CommittedPartition(1, 5, 5, all, all, List.of(), 2, null, link);
    leader =
        new PartitionLeader(new ReplicaMarks(leader.log()), mirror, 0, 1, null, brokers.context(1));
  }

  @Test
  void aMirrorThatHasCopiedTruncatedRecordsAgainDoesNotCommitThem() throws Exception {
    leadAsMirror();
    startSessionAt(2);
    assertThat(responses.get(0).responses().get(0).partitions().get(0).divergingEpoch().endOffset())
        .isEqualTo(1);
    startSessionAt(1);
    continueSession();
    leader.log().append(Batches.plain(brokers.clock.wallMs(), "b"), 0, AppendOrigin.CLIENT);

    startSessionAt(2);
    assertThat(leader.highWatermark()).isEqualTo(1);

    continueSession();
    assertThat(leader.highWatermark()).as("once the follower confirms").isEqualTo(2);
  }

  @Test
  void aFollowerThatHasDiscardedRecordsIsNotTakenToHaveThem() throws Exception {
    brokers.produce(0, "b");
    startSessionAt(2);
    brokers.commitIsr(0, List.of(1));
    startSessionAt(1);

    startSessionAt(2);
    assertThat(brokers.proposals).isEmpty();

    continueSession();
    assertThat(brokers.proposals).as("once the follower confirms").hasSize(1);
  }

  @Test
  void anEmptyFollowerThatHasRestartedAtALowerOffsetCommitsNothing() throws Exception {
    brokers.commitIsr(0, List.of(1));
    startSessionAt(2, -1);
    startSessionAt(1);
    brokers.commitIsr(0, TwoBrokers.REPLICAS);
    brokers.produce(0, "b");

    startSessionAt(2, -1);

    assertThat(leader.highWatermark()).isEqualTo(1);
  }

  @Test
  void theConfirmationDoesNotWaitForMinBytes() throws Exception {
    brokers.produce(0, "b");
    startSessionAt(2);
    startSessionAt(1);
    brokers.produce(0, "c");
    minBytes = 10_000;
    responses.clear();

    startSessionAt(2);

    assertThat(responses).hasSize(1);
  }

  @Test
  void aDiscardCountsEvenIfItEndsAtTheLastReportedOffset() throws Exception {
    brokers.commitIsr(0, List.of(1));
    brokers.produce(0, "b");
    startSessionAt(1);
    leader.followerProofs().get(0).setAwaitsDiscard(true);
    leader.followerProofs().get(0).setAwaitsDiscard(false);

    startSessionAt(2);

    assertThat(leader.followerEndOffset(2)).isEqualTo(1);
  }
}
