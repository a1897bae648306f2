package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.protocol.AdminRequests;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Groups move with the leadership of their offsets partition. */
class GroupFailoverTest {
  private static final int MAX_TRIES = 200;
  private static final String OFFSETS = Topic.GROUP_METADATA_TOPIC_NAME;

  private static Errors commit(ClusterDriver cluster, int broker, long offset) {
    return (Errors)
        Objects.requireNonNull(cluster.awaitResult(sendCommit(cluster, broker, offset)));
  }

  static ClusterDriver.Exchange sendCommit(ClusterDriver cluster, int broker, long offset) {
    OffsetCommitRequestData request =
        new OffsetCommitRequestData()
            .setGroupId("g")
            .setTopics(
                List.of(
                    new OffsetCommitRequestTopic()
                        .setName("t")
                        .setPartitions(
                            List.of(
                                new OffsetCommitRequestPartition()
                                    .setPartitionIndex(0)
                                    .setCommittedOffset(offset)))));
    return cluster.send(
        broker,
        ApiKeys.OFFSET_COMMIT,
        (short) 8,
        request,
        response ->
            Errors.forCode(
                ((OffsetCommitResponseData) response)
                    .topics()
                    .get(0)
                    .partitions()
                    .get(0)
                    .errorCode()));
  }

  /** Returns the committed offset, or the error. */
  private static Object committed(ClusterDriver cluster, int broker) {
    OffsetFetchRequestData request =
        new OffsetFetchRequestData()
            .setGroupId("g")
            .setTopics(
                List.of(
                    new OffsetFetchRequestTopic().setName("t").setPartitionIndexes(List.of(0))));
    return Objects.requireNonNull(
        cluster.awaitResult(
            cluster.send(
                broker,
                ApiKeys.OFFSET_FETCH,
                (short) 7,
                request,
                response -> {
                  OffsetFetchResponseData answer = (OffsetFetchResponseData) response;
                  return answer.errorCode() == Errors.NONE.code()
                      ? (Object) answer.topics().get(0).partitions().get(0).committedOffset()
                      : Errors.forCode(answer.errorCode());
                })));
  }

  static void commitOnceLoaded(ClusterDriver cluster, int broker, long offset) {
    Errors error = Errors.COORDINATOR_LOAD_IN_PROGRESS;
    for (int i = 0; i < MAX_TRIES && error == Errors.COORDINATOR_LOAD_IN_PROGRESS; i++) {
      error = commit(cluster, broker, offset);
      cluster.runForMs(20);
    }
    assertThat(error).isEqualTo(Errors.NONE);
  }

  static Object committedOnceLoaded(ClusterDriver cluster, int broker) {
    Object answer = Errors.COORDINATOR_LOAD_IN_PROGRESS;
    for (int i = 0; i < MAX_TRIES && answer == Errors.COORDINATOR_LOAD_IN_PROGRESS; i++) {
      answer = committed(cluster, broker);
      cluster.runForMs(20);
    }
    return answer;
  }

  @Test
  void committedOffsetsMoveToTheNextCoordinatorAndTheOldOneUnloadsThem() throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 3);
    cluster.create("t", List.of(1, 2, 3));
    cluster.create(OFFSETS, List.of(1, 2, 3), "min.insync.replicas", "2");
    commitOnceLoaded(cluster, 1, 41);
    assertThat(commit(cluster, 2, 7)).isEqualTo(Errors.NOT_COORDINATOR);

    cluster.broker(1).kill();
    cluster.await(() -> cluster.leads(2, OFFSETS));
    assertThat(committedOnceLoaded(cluster, 2)).isEqualTo(41L);
    commitOnceLoaded(cluster, 2, 42);

    cluster.broker(1).start();
    cluster.await(() -> cluster.isr(OFFSETS).size() == 3);
    assertThat(commit(cluster, 1, 9)).isEqualTo(Errors.NOT_COORDINATOR);
    cluster.elect(OFFSETS);
    cluster.await(() -> cluster.leads(1, OFFSETS));
    assertThat(committedOnceLoaded(cluster, 1)).isEqualTo(42L);
    assertThat(commit(cluster, 2, 9)).isEqualTo(Errors.NOT_COORDINATOR);
  }

  @Test
  void aMemberWhoseLeaveCouldNotBeWrittenExpires() throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 2);
    cluster.create("t", List.of(1));
    cluster.create(OFFSETS, List.of(1, 2), "min.insync.replicas", "2");
    commitOnceLoaded(cluster, 1, 41);
    ShareClient client = new ShareClient(cluster, "a", "t");
    var member = new ConsumerGroupHeartbeatRequestData().setGroupId("modern").setMemberId("a");
    var join =
        member
            .duplicate()
            .setRebalanceTimeoutMs(30_000)
            .setSubscribedTopicNames(List.of("t"))
            .setTopicPartitions(List.of());
    assertThat(client.call(1, join, ConsumerGroupHeartbeatResponseData.class).errorCode()).isZero();
    cluster.broker(2).kill();
    cluster.await(() -> cluster.isr(OFFSETS).size() == 1);

    assertThat(
            client
                .call(1, member.setMemberEpoch(-1), ConsumerGroupHeartbeatResponseData.class)
                .errorCode())
        .isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE.code());
    cluster.broker(2).start();
    cluster.runForMs(60_000);

    var described =
        client
            .call(
                1,
                new ConsumerGroupDescribeRequestData().setGroupIds(List.of("modern")),
                ConsumerGroupDescribeResponseData.class)
            .groups()
            .get(0);
    assertThat(described.groupState()).isEqualTo("Empty");
  }

  @Test
  void theOffsetsOfADeletedTopicAreRemovedInBatchesThatFitASegment() throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 1);
    cluster.create("t", List.of(1));
    cluster.create(OFFSETS, List.of(1), "internal.segment.bytes", "1000");
    commitOnceLoaded(cluster, 1, 41);
    ShareClient client = new ShareClient(cluster, "a", "t");
    var topics =
        List.of(
            new OffsetCommitRequestTopic()
                .setTopicId(cluster.topicId("t"))
                .setPartitions(List.of(new OffsetCommitRequestPartition())));
    for (int i = 0; i < 60; i++) {
      client.call(
          1,
          new OffsetCommitRequestData().setGroupId("group-" + i).setTopics(topics),
          OffsetCommitResponseData.class);
    }

    cluster.delete("t");
    cluster.runForMs(2_000);

    assertThat(cluster.endOffset(1, OFFSETS)).isEqualTo(2 * 61);
  }

  @Test
  void aCommitInFlightAtALeadershipLossFailsAndIsUnknownToTheNextCoordinator() throws IOException {
    ClusterDriver cluster = new ClusterDriver(2, 3);
    cluster.create("t", List.of(1, 2, 3));
    cluster.create(OFFSETS, List.of(1, 2, 3), "min.insync.replicas", "2");
    commitOnceLoaded(cluster, 1, 41);
    cluster.broker(1).kill();
    cluster.await(() -> cluster.leads(2, OFFSETS));
    commitOnceLoaded(cluster, 2, 42);
    cluster.broker(1).start();
    cluster.await(() -> cluster.isr(OFFSETS).size() == 3);

    cluster.cut(2, 1);
    cluster.cut(2, 3);
    ClusterDriver.Exchange underWay = sendCommit(cluster, 2, 43);
    cluster.runForMs(50);
    assertThat(underWay.isDone()).isFalse();
    cluster.elect(OFFSETS);

    assertThat(cluster.awaitResult(underWay)).isEqualTo(Errors.NOT_COORDINATOR);
    cluster.await(() -> cluster.leads(1, OFFSETS));
    cluster.heal();
    assertThat(committedOnceLoaded(cluster, 1)).isEqualTo(42L);
  }

  @Test
  void groupsLoadOnceTheHighWatermarkHasReachedTheLogEnd() throws IOException {
    ClusterDriver cluster = new ClusterDriver(3, 3);
    cluster.create("t", List.of(1, 2, 3));
    cluster.create(OFFSETS, List.of(1, 2, 3), "min.insync.replicas", "3");
    commitOnceLoaded(cluster, 1, 41);
    cluster.cut(1, 3);
    cluster.cut(2, 3);
    sendCommit(cluster, 1, 42);
    cluster.runForMs(100);
    cluster.broker(1).kill();
    cluster.await(() -> cluster.leads(2, OFFSETS));

    assertThat(committedOnceLoaded(cluster, 2)).isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);

    cluster.heal();
    cluster.broker(1).start();
    cluster.await(() -> cluster.isr(OFFSETS).size() == 3);
    cluster.runForMs(40_000); // broker 3's Fetch on the cut link has to time out
    commitOnceLoaded(cluster, 2, 43);
    assertThat(committed(cluster, 2)).isEqualTo(43L);
  }

  @Test
  void aCoordinatorThatRestartsBelowMinIsrServesNoEarlierOffset() throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 2);
    cluster.create("t", List.of(1, 2));
    cluster.create(OFFSETS, List.of(1, 2), "min.insync.replicas", "2");
    commitOnceLoaded(cluster, 1, 100);
    cluster.runForMs(12_000); // checkpoints the high watermark
    commitOnceLoaded(cluster, 1, 200);
    cluster.broker(2).kill();
    cluster.broker(1).kill();
    cluster.runForMs(2_000);
    cluster.broker(1).start();
    cluster.await(() -> cluster.leads(1, OFFSETS));
    cluster.runForMs(20_000);
    cluster.disconnect(1);

    assertThat(committedOnceLoaded(cluster, 1)).isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);

    cluster.broker(2).start();
    assertThat(committedOnceLoaded(cluster, 1)).isEqualTo(200L);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {OFFSETS, Topic.TRANSACTION_STATE_TOPIC_NAME, Topic.SHARE_GROUP_STATE_TOPIC_NAME})
  void aCoordinatorsTopicCannotGrow(String topic) throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 1);
    cluster.create(topic, List.of(1));

    var response =
        (CreatePartitionsResponseData)
            cluster.callController(AdminRequests.createPartitions(topic, 2));

    assertThat(Errors.forCode(response.results().get(0).errorCode()))
        .isEqualTo(Errors.INVALID_PARTITIONS);
  }
}
