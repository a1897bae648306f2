package dev.tidemark.api.group;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.node.SimBroker;
import dev.tidemark.node.SimClient;
import dev.tidemark.node.SimExchange;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest;
import org.apache.kafka.common.requests.DeleteGroupsRequest;
import org.apache.kafka.common.requests.FindCoordinatorRequest;
import org.apache.kafka.common.requests.OffsetCommitRequest;
import org.apache.kafka.common.requests.OffsetFetchRequest;
import org.apache.kafka.common.requests.OffsetFetchResponse;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A group with more offsets than a shard writes in one event. */
class ManyOffsetsTest {
  private static final int PARTITIONS = 4_500;

  private final SimBroker node = SimBroker.create(Map.of("offsets.topic.num.partitions", "1"));

  @BeforeEach
  void createTopics() {
    new SimClient(node, node.clock()).create("t", PARTITIONS);
    var find = new FindCoordinatorRequestData().setCoordinatorKeys(List.of("g"));
    node.send(new FindCoordinatorRequest.Builder(find).build());
  }

  private SimExchange postCommit(String group, int partitions) {
    var topic = new OffsetCommitRequestData.OffsetCommitRequestTopic().setName("t");
    for (int i = 0; i < partitions; i++) {
      var partition = new OffsetCommitRequestData.OffsetCommitRequestPartition();
      topic.partitions().add(partition.setPartitionIndex(i));
    }
    var data = new OffsetCommitRequestData().setGroupId(group).setTopics(List.of(topic));
    return node.post(new OffsetCommitRequest(data, (short) 9));
  }

  private int storedOffsets(String group) {
    var all = new OffsetFetchRequestData.OffsetFetchRequestGroup().setGroupId(group);
    var data = new OffsetFetchRequestData().setGroups(List.of(all.setTopics(null)));
    var request = OffsetFetchRequest.Builder.forTopicNames(data, false).build((short) 9);
    return node.call(request, OffsetFetchResponse.class).group(group).topics().stream()
        .mapToInt(topic -> topic.partitions().size())
        .sum();
  }

  private SimExchange postDelete(String... groups) {
    var data = new DeleteGroupsRequestData().setGroupsNames(List.of(groups));
    return node.post(new DeleteGroupsRequest.Builder(data).build());
  }

  /** Returns the most records that one event appended to the offsets topic before the response. */
  private long largestAppend(SimExchange exchange) {
    var log = node.leader("__consumer_offsets").log();
    long largest = 0;
    while (!exchange.hasResponse()) {
      long before = log.logEndOffset();
      assertThat(node.runNext()).isTrue();
      largest = Math.max(largest, log.logEndOffset() - before);
    }
    return largest;
  }

  @Test
  void offsetsAreCommittedInSlices() {
    SimExchange commit = postCommit("g", PARTITIONS);

    assertThat(largestAppend(commit)).isBetween(3_900L, 4_000L);
    assertThat(commit.response().errorCounts()).isEqualTo(Map.of(Errors.NONE, PARTITIONS));
    assertThat(storedOffsets("g")).isEqualTo(PARTITIONS);
  }

  @Test
  void offsetsAreDeletedInStepsAndOnlyIfTheGroupIsEmpty() {
    List<String> groups = List.of("a", "b", "large", "used");
    groups.forEach(id -> largestAppend(postCommit(id, id.length() == 1 ? 1_200 : PARTITIONS)));
    var join =
        new ConsumerGroupHeartbeatRequestData()
            .setGroupId("used")
            .setMemberId("m")
            .setRebalanceTimeoutMs(1_000)
            .setSubscribedTopicNames(List.of("other"))
            .setTopicPartitions(List.of());
    node.send(new ConsumerGroupHeartbeatRequest.Builder(join).build());

    SimExchange deletion = postDelete("a", "b", "large", "used", "unknown");

    assertThat(largestAppend(deletion)).isEqualTo(2_000);
    assertThat(deletion.response().errorCounts())
        .isEqualTo(Map.of(Errors.NONE, 3, Errors.NON_EMPTY_GROUP, 1, Errors.GROUP_ID_NOT_FOUND, 1));
    assertThat(groups).map(this::storedOffsets).containsExactly(0, 0, 0, PARTITIONS);
  }
}
