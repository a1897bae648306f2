package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** No CRC covers a base offset, and a raised one looks like a gap that compaction has left. */
class DamagedOffsetsLogTest {
  private static final String SEGMENT = "00000000000000000000.log";

  @Test
  void aCoordinatorDoesNotSkipTheCommitsAfterARaisedBaseOffset() throws IOException {
    ClusterDriver cluster =
        new ClusterDriver(
            1,
            1,
            Map.of("offsets.topic.replication.factor", "1", "offsets.topic.num.partitions", "1"));
    cluster.create("t", List.of(1));
    var find = new FindCoordinatorRequestData().setKey("g");
    cluster.awaitResult(cluster.send(1, ApiKeys.FIND_COORDINATOR, (short) 3, find, any -> ""));
    cluster.runForMs(2_000);
    for (long offset = 1; offset <= 4; offset++) {
      commit(cluster, offset);
    }
    ClusterNode broker = cluster.broker(1);
    broker.stop();
    cluster.await(broker::isStopped);
    var dir = broker.directoryOf("__consumer_offsets-0");
    int secondBatch = 12 + ByteBuffer.wrap(dir.readAll(SEGMENT)).getInt(8);
    Runnable flipBit =
        () -> broker.machine().disk().rot(dir.path() + "/" + SEGMENT, secondBatch + 4, 16);

    flipBit.run();
    broker.start();
    cluster.runForMs(5_000);
    assertThat(committed(cluster)).isInstanceOf(Errors.class);

    flipBit.run();
    cluster.runForMs(30_000);
    assertThat(committed(cluster)).isEqualTo(4L);
  }

  private static void commit(ClusterDriver cluster, long offset) {
    var partition = new OffsetCommitRequestPartition().setCommittedOffset(offset);
    var topic = new OffsetCommitRequestTopic().setName("t").setPartitions(List.of(partition));
    var request = new OffsetCommitRequestData().setGroupId("g").setTopics(List.of(topic));
    cluster.awaitResult(cluster.send(1, ApiKeys.OFFSET_COMMIT, (short) 8, request, any -> ""));
  }

  /** The group's offset, or the error. */
  private static @Nullable Object committed(ClusterDriver cluster) {
    var topic = new OffsetFetchRequestTopic().setName("t").setPartitionIndexes(List.of(0));
    var request = new OffsetFetchRequestData().setGroupId("g").setTopics(List.of(topic));
    var response =
        (OffsetFetchResponseData)
            cluster.awaitResult(
                cluster.send(1, ApiKeys.OFFSET_FETCH, (short) 7, request, any -> any));
    if (response.errorCode() != Errors.NONE.code()) {
      return Errors.forCode(response.errorCode());
    }
    return response.topics().get(0).partitions().get(0).committedOffset();
  }
}
