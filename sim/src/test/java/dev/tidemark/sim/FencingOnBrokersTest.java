package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.protocol.request.ReceivedRequest;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.sim.stage.ReplicaStage;
import dev.tidemark.sim.stage.StagePlan;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FetchMetadata;
import org.junit.jupiter.api.Test;

/**
 * Brokers reject a follower's fetch with the wrong leader epoch and change no state. The scenarios
 * cover the errors that clients get.
 */
class FencingOnBrokersTest {
  private static final int OLD = 0;
  private static final int CURRENT = 1;
  private static final int UNKNOWN = 2;
  private static final short LEADER = 1;

  /** Broker 2 leads in epoch 1; broker 1, which led in epoch 0, is back and in sync. */
  private static ReplicaStage afterAPromotion() throws IOException {
    ReplicaStage stage = new ReplicaStage(StagePlan.of(3, 2));
    produce(stage, 1, "a");
    stage.kill(List.of(1));
    stage.awaitLeader(2, CURRENT);
    stage.start(List.of(1));
    stage.awaitIsr(List.of(1, 2, 3));
    return stage;
  }

  static void produce(ReplicaStage stage, int broker, String value) {
    var _ =
        stage
            .client()
            .produce(
                broker,
                LEADER,
                MemoryRecords.withRecords(
                    Compression.NONE, new SimpleRecord(0, value.getBytes(StandardCharsets.UTF_8))));
    stage.settle();
  }

  @Test
  void aFollowersFetchOfAnotherEpochChangesNothingAtTheLeader() throws IOException {
    ReplicaStage stage = afterAPromotion();
    stage.hold();
    produce(stage, 2, "b");
    produce(stage, 2, "c");
    for (int epoch : new int[] {OLD, UNKNOWN}) {
      for (int follower : new int[] {1, 3}) {
        assertThat(fetchAs(stage, 2, follower, 3, epoch))
            .isEqualTo(epoch == OLD ? Errors.FENCED_LEADER_EPOCH : Errors.UNKNOWN_LEADER_EPOCH);
      }
    }
    var leader = stage.replica(2);
    assertThat(leader).isNotNull();
    assertThat(leader.highWatermark()).isEqualTo(1); // no follower has reported offset 3 in epoch 1
  }

  /**
   * KAFKA-14078: a broker that does not lead checks the epoch first, and returns
   * NOT_LEADER_OR_FOLLOWER only for the current one.
   */
  @Test
  void aFollowersFetchAtANonLeaderIsCheckedForItsEpochFirst() throws IOException {
    ReplicaStage stage = afterAPromotion();
    assertThat(fetchAs(stage, 1, 3, 1, OLD)).isEqualTo(Errors.FENCED_LEADER_EPOCH);
    assertThat(fetchAs(stage, 1, 3, 1, CURRENT)).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(fetchAs(stage, 1, 3, 1, UNKNOWN)).isEqualTo(Errors.UNKNOWN_LEADER_EPOCH);
  }

  private static Errors fetchAs(
      ReplicaStage stage, int broker, int follower, long offset, int epoch) {
    FetchRequestData request =
        new FetchRequestData()
            .setReplicaState(
                new FetchRequestData.ReplicaState()
                    .setReplicaId(follower)
                    .setReplicaEpoch(Long.MAX_VALUE))
            .setSessionEpoch(FetchMetadata.INITIAL_EPOCH)
            .setMaxWaitMs(0)
            .setTopics(
                List.of(
                    new FetchRequestData.FetchTopic()
                        .setTopicId(topicId(stage))
                        .setPartitions(
                            List.of(
                                new FetchRequestData.FetchPartition()
                                    .setPartition(0)
                                    .setCurrentLeaderEpoch(epoch)
                                    .setLastFetchedEpoch(CURRENT)
                                    .setFetchOffset(offset)
                                    .setPartitionMaxBytes(1000)))));
    FetchResponseData answer =
        stage.cluster.call(broker, ApiKeys.FETCH, 18, request, FetchResponseData.class);
    return Errors.forCode(answer.responses().get(0).partitions().get(0).errorCode());
  }

  private static Uuid topicId(ReplicaStage stage) {
    return stage.cluster.metadata(2, "events").topics().find("events").topicId();
  }

  @Test
  void aLateFetchOverAnOldConnectionDoesNotAffectAnIdleFollower() throws IOException {
    ReplicaStage stage = new ReplicaStage(StagePlan.of(3, 2));
    List<ReceivedRequest> fetches = new ArrayList<>();
    stage.cluster.network.tap(frame -> {
      if (frame.from().equals("n2") && frame.to().equals("n1") && frame.isRequest(ApiKeys.FETCH)) {
        fetches.add(ReceivedRequest.parse(frame.payload()));
      }
    });
    stage.cluster.network.resetBetween("n1", "n2");
    stage.await("a fetch that begins a session", () -> !fetches.isEmpty());
    produce(stage, 1, "a");

    ReceivedRequest old = fetches.get(0);
    var _ =
        stage.cluster.send(
            1, ClusterNode.PORT, ApiKeys.FETCH, old.header().apiVersion(), old.body().data());
    stage.cluster.scheduler.runForMs(2_000);

    assertThat(((PartitionLeader) stage.replica(1)).followerEndOffset(2)).isEqualTo(1);
  }
}
