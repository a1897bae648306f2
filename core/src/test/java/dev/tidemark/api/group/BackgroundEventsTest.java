package dev.tidemark.api.group;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.node.SimExchange;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest;
import org.apache.kafka.common.requests.OffsetCommitRequest;
import org.junit.jupiter.api.Test;

/** The coordinator's events that run in the background. */
class BackgroundEventsTest {
  private static final String QUEUE = "group events";

  /** Without a linger time, each event appends its records itself. */
  private final GroupClient groups =
      new GroupClient(
          Map.of("offsets.topic.num.partitions", "4", "group.coordinator.append.linger.ms", "0"));

  private SimExchange join(String group) {
    var join =
        new ConsumerGroupHeartbeatRequestData()
            .setGroupId(group)
            .setMemberId("m")
            .setRebalanceTimeoutMs(GroupClient.REBALANCE_MS)
            .setSubscribedTopicNames(List.of("orders"))
            .setTopicPartitions(List.of());
    return groups.node().send(new ConsumerGroupHeartbeatRequest.Builder(join).build());
  }

  private SimExchange commit(String group) {
    var topic =
        new OffsetCommitRequestData.OffsetCommitRequestTopic()
            .setName("orders")
            .setPartitions(List.of(new OffsetCommitRequestData.OffsetCommitRequestPartition()));
    var commit = new OffsetCommitRequestData().setGroupId(group).setTopics(List.of(topic));
    return groups.node().send(new OffsetCommitRequest(commit, (short) 9));
  }

  private static void assertError(SimExchange exchange, Errors error) {
    assertThat(exchange.response().errorCounts()).containsOnlyKeys(error);
  }

  @Test
  void onlyTheGroupsOfTheSamePartitionWaitForAJoin() {
    groups.node().hold(QUEUE);
    SimExchange join = join("a");
    SimExchange samePartition = commit("e");

    assertError(commit("b"), Errors.NONE);
    assertThat(List.of(join, samePartition)).noneMatch(SimExchange::hasResponse);
    groups.node().release();
    assertError(join, Errors.NONE);
    assertError(samePartition, Errors.NONE);
  }

  @Test
  void whatAJoinHasAppendedSurvivesARestart() {
    assertError(join("g"), Errors.NONE);
    groups.restart();
    groups.findCoordinator("g");

    assertThat(groups.list()).singleElement().asString().endsWith(" consumer");
  }

  @Test
  void aJoinWhoseAppendFailsIsNotAcknowledged() {
    groups.setOffsetsReadable(false);

    assertError(join("g"), Errors.NOT_COORDINATOR);
  }

  @Test
  void aJoinIsNotAcknowledgedIfAnotherRecordTakesItsOffset() {
    groups.node().hold(QUEUE);
    SimExchange join = join("g");
    groups.commitWithoutTopicId(7);
    groups.node().release();

    assertError(join, Errors.NOT_COORDINATOR);
    assertError(join("g"), Errors.NONE);
  }

  @Test
  void theFirstRequestWaitsWhileTheCoordinatorIsCreatedInTheBackground() {
    groups.restart();
    groups.node().hold(QUEUE);
    SimExchange first = commit("g");

    assertThat(first.hasResponse()).isFalse();
    groups.node().release();
    assertError(first, Errors.COORDINATOR_LOAD_IN_PROGRESS);
    assertError(commit("g"), Errors.NONE);
  }

  @Test
  void aJoinDoesNotWaitForAJoinInAnotherPartition() {
    groups.node().hold(QUEUE + " of __consumer_offsets-" + "a".hashCode() % 4);
    SimExchange held = join("a");

    assertError(join("b"), Errors.NONE);
    assertThat(held.hasResponse()).isFalse();
  }
}
