package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.sim.stage.ReplicaStage;
import dev.tidemark.sim.stage.StagePlan;
import dev.tidemark.sim.stage.Write;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchRequestData.ReplicaState;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

/** Fetch requests that name a replica but do not come from it. */
class FollowerIdentityTest {
  private static FetchResponseData fetchAsReplicaTwo(ReplicaStage stage) {
    FetchRequestData request =
        new FetchRequestData()
            .setSessionEpoch(0)
            .setReplicaState(new ReplicaState().setReplicaId(2).setReplicaEpoch(999_999));
    request
        .topics()
        .add(
            new FetchTopic()
                .setTopicId(stage.replica(1).log().id().topicId())
                .setPartitions(List.of(new FetchPartition())));
    SimulatedCluster.Sent sent =
        stage.cluster.send(1, ClusterNode.PORT, ApiKeys.FETCH, 15, request);
    stage.await("the response", () -> !sent.isPending());
    return (FetchResponseData) sent.response();
  }

  @Test
  void aWrongBrokerEpochDoesNotLockTheRegisteredFollowerOut() throws IOException {
    ReplicaStage stage = new ReplicaStage(StagePlan.of(2, 2));
    assertThat(fetchAsReplicaTwo(stage)).isNotNull();

    Write write =
        stage
            .client()
            .produce(
                1,
                (short) -1,
                MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[1])));
    stage.await("the response", () -> !write.isPending());

    assertThat(write.error()).isEqualTo(Errors.NONE);
  }
}
