package dev.tidemark.sim;

import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData.ForgottenTopic;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A share session serves all of its partitions, and ends with all of its member's locks. */
class ShareSessionTest extends ShareGroupFixture {
  private void fill(ShareClient client, int partition) {
    var request =
        ClusterDriver.produceRequest(
            "wide", -1, 1_000, Collections.nCopies(30, "x").toArray(String[]::new));
    var topic = request.topicData().iterator().next().setTopicId(cluster.topicId("wide"));
    topic.partitionData().get(0).setIndex(partition);
    client.call(1, request, ProduceResponseData.class);
  }

  @ParameterizedTest
  @CsvSource({"1, 0", "1, 4", "2, 0", "2, 4", "3, 3"})
  void partitionsWithABacklogTakeTurns(int shards, int idlePartitions) throws IOException {
    start(1, Map.of());
    cluster.broker(1).drawShards(() -> shards);
    restart();
    cluster.create("wide", 6, List.of(1));
    ShareClient a =
        new ShareClient(cluster, "a", "wide")
            .join()
            .with(request -> request.setMaxRecords(1).setShareAcquireMode((byte) 1));
    assertThat(a.fetch(1)).isEmpty();
    IntStream.range(idlePartitions, 6).forEach(partition -> fill(a, partition));

    int[] delivered = new int[6];
    for (int i = 0; i < 4 * (6 - idlePartitions); i++) {
      assertThat(a.fetch(1)).hasSize(1);
      int partition = a.partitions().get(0).partitionIndex();
      int offset = delivered[partition]++;
      assertThat(a.acknowledgingIn(partition).acknowledge(1, offset, offset, ACCEPT))
          .isEqualTo(Errors.NONE);
    }

    assertThat(Arrays.copyOfRange(delivered, idlePartitions, 6)).containsOnly(4);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void locksInADroppedPartitionEndWithTheConnection(boolean opensNewSession) throws IOException {
    start(1, Map.of());
    ShareClient a = member("a");
    ShareClient b = member("b");
    produce(3);
    assertThat(a.fetch(1)).containsExactly("0-2#1");
    var dropped = new ForgottenTopic().setTopicId(cluster.topicId("t")).setPartitions(List.of(0));
    a.with(
        opensNewSession
            ? request -> request.setShareSessionEpoch(0).topics().clear()
            : request -> request.setForgottenTopicsData(List.of(dropped)));
    assertThat(a.fetch(1)).isEmpty();
    assertThat(b.fetch(1)).isEmpty();

    a.crash();

    assertThat(b.fetch(1)).containsExactly("0-2#2");
  }
}
