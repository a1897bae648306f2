package dev.tidemark.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.config.AuthorizerConfigs;
import dev.tidemark.log.Batches;
import dev.tidemark.node.SimBroker;
import dev.tidemark.node.SimClient;
import dev.tidemark.protocol.request.ReceivedRequest;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests whose cost or result would be out of proportion to their size. */
class AmplificationTest {
  private static final int REPETITIONS = 600;
  private static final String LONG = "x".repeat(32_000);

  private SimBroker node = SimBroker.create(Map.of("offsets.topic.num.partitions", "1"));
  private final SimClient client = new SimClient(node, node.clock());

  static AbstractRequest request(ApiMessage data, int version) {
    var bytes = MessageUtil.toByteBufferAccessor(data, (short) version);
    return AbstractRequest.parseRequest(ApiKeys.forId(data.apiKey()), (short) version, bytes)
        .request;
  }

  private AbstractResponse call(ApiMessage data, int version) {
    return node.send(request(data, version)).response();
  }

  private int results(ApiMessage data, int version) {
    return call(data, version).errorCounts().values().stream().mapToInt(count -> count).sum();
  }

  private void denyEverything(boolean denied) {
    if (denied) {
      node =
          SimBroker.create(Map.of("authorizer.class.name", AuthorizerConfigs.STANDARD_AUTHORIZER));
    }
  }

  private void startCoordinator(int partitions) {
    client.create("t", partitions);
    call(new FindCoordinatorRequestData().setKey("g"), 3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aResponseHasOneEntryForEachKey(boolean denied) {
    denyEverything(denied);
    List<String> names = Collections.nCopies(REPETITIONS, "t");
    var partition = new DeleteRecordsRequestData.DeleteRecordsPartition();
    var records =
        new DeleteRecordsRequestData.DeleteRecordsTopic()
            .setName("t")
            .setPartitions(Collections.nCopies(3, partition));
    var described = new DescribeTopicPartitionsRequestData.TopicRequest().setName("t");

    assertThat(results(new DeleteGroupsRequestData().setGroupsNames(names), 2)).isOne();
    assertThat(results(new DeleteTopicsRequestData().setTopicNames(names), 5)).isOne();
    assertThat(
            results(
                new DeleteRecordsRequestData().setTopics(Collections.nCopies(REPETITIONS, records)),
                2))
        .isOne();
    assertThat(
            results(
                new DescribeTopicPartitionsRequestData()
                    .setTopics(Collections.nCopies(REPETITIONS, described)),
                0))
        .isOne();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void unknownTopicIdsAreLimited(boolean denied) {
    denyEverything(denied);
    for (int count : List.of(256, 257)) {
      var metadata = new MetadataRequestData();
      var deletion = new DeleteTopicsRequestData();
      for (int i = 0; i < count; i++) {
        Uuid id = new Uuid(7, i);
        metadata
            .topics()
            .add(new MetadataRequestData.MetadataRequestTopic().setName(null).setTopicId(id));
        deletion
            .topics()
            .add(new DeleteTopicsRequestData.DeleteTopicState().setName(null).setTopicId(id));
      }
      assertThat(node.send(request(metadata, 12)).hasResponse()).isEqualTo(count == 256);
      assertThat(node.send(request(deletion, 6)).hasResponse()).isEqualTo(count == 256);
    }
  }

  @Test
  void keysThatDifferButShareTheSlotsOfAHashTableAreRejected() {
    var topic = new DeleteRecordsRequestData.DeleteRecordsTopic().setName("t");
    for (int i = 0; i < 1_600; i++) {
      topic
          .partitions()
          .add(new DeleteRecordsRequestData.DeleteRecordsPartition().setPartitionIndex(i * 3_071));
    }
    assertThatThrownBy(() ->
            ReceivedRequest.parse(
                frame(new DeleteRecordsRequestData().setTopics(List.of(topic)), 2, "c")))
        .hasMessageContaining("steps in a hash table");
  }

  @Test
  void theLargestOrdinaryKeysAreAccepted() {
    var topic = new CreateTopicsRequestData.CreatableTopic().setName("t");
    topic.setAssignments(new CreateTopicsRequestData.CreatableReplicaAssignmentCollection(20_000));
    for (int i = 0; i < 10_000; i++) {
      topic
          .assignments()
          .add(new CreateTopicsRequestData.CreatableReplicaAssignment().setPartitionIndex(i));
    }
    var creation = new CreateTopicsRequestData();
    creation.topics().add(topic);
    assertThat(ReceivedRequest.parse(frame(creation, 7, "c")).excess()).isNull();
    for (String prefix : List.of("", "t", "orders-", "team.service.events.")) {
      var names = IntStream.range(0, 20_000).mapToObj(i -> prefix + i).toList();
      var deletion = new DeleteGroupsRequestData().setGroupsNames(names);
      assertThat(ReceivedRequest.parse(frame(deletion, 2, "c")).body().data()).isEqualTo(deletion);
    }
  }

  private static ByteBuffer frame(ApiMessage data, int version, String clientId) {
    var header = new RequestHeader(ApiKeys.forId(data.apiKey()), (short) version, clientId, 1);
    return RequestUtils.serialize(header.data(), header.headerVersion(), data, (short) version);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStringThatExceedsItsLengthLimitWhenEncodedAgainIsRejected(boolean inHeader) {
    String text = "~".repeat(11_000);
    ByteBuffer frame =
        frame(
            new JoinGroupRequestData().setProtocolType(inHeader ? "" : text),
            3,
            inHeader ? text : "");
    for (int i = 0; i < frame.limit(); i++) {
      frame.put(i, frame.get(i) == '~' ? (byte) 0xff : frame.get(i));
    }
    assertThatThrownBy(() -> ReceivedRequest.parse(frame))
        .isInstanceOf(InvalidRequestException.class)
        .hasMessageContaining("32767 bytes");
  }

  @Test
  void aMessageThatQuotesTheLongestNameStillFitsItsResponse() {
    String name = "x".repeat(Short.MAX_VALUE);
    assertThat(client.create(name)).isEqualTo(Errors.INVALID_TOPIC_EXCEPTION);
    var user = new DescribeUserScramCredentialsRequestData.UserName().setName(name);
    assertThat(
            call(new DescribeUserScramCredentialsRequestData().setUsers(List.of(user)), 0)
                .errorCounts())
        .containsOnlyKeys(Errors.INVALID_REQUEST);
  }

  @Test
  void aJoinIsRejectedIfTheMemberIdWouldBeTooLongToDescribe() {
    startCoordinator(1);
    var join =
        new JoinGroupRequestData()
            .setGroupId("g")
            .setSessionTimeoutMs(10_000)
            .setProtocolType("p")
            .setGroupInstanceId("x".repeat(Short.MAX_VALUE));
    join.protocols().add(new JoinGroupRequestData.JoinGroupRequestProtocol().setName("a"));
    assertThat(call(join, 5).errorCounts()).containsOnlyKeys(Errors.INVALID_REQUEST);
  }

  @Test
  void aStaticMemberWithTheIdOfAPendingDynamicOneIsUnknown() {
    startCoordinator(1);
    var join =
        new JoinGroupRequestData().setGroupId("g").setSessionTimeoutMs(10_000).setProtocolType("p");
    join.protocols().add(new JoinGroupRequestData.JoinGroupRequestProtocol().setName("a"));
    join.setMemberId(((JoinGroupResponseData) call(join, 5).data()).memberId());

    assertThat(call(join.setGroupInstanceId("i"), 5).errorCounts())
        .containsOnlyKeys(Errors.UNKNOWN_MEMBER_ID);
  }

  @Test
  void aFetchWithAnOverlongTopicNameGetsNoSession() {
    for (int length : List.of(249, 250)) {
      var topic =
          new FetchRequestData.FetchTopic()
              .setTopic("x".repeat(length))
              .setPartitions(List.of(new FetchRequestData.FetchPartition()));
      var fetch = new FetchRequestData().setSessionEpoch(0).setTopics(List.of(topic));
      assertThat(((FetchResponseData) call(fetch, 12).data()).sessionId() != 0)
          .isEqualTo(length == 249);
    }
  }

  private Map<Errors, Integer> commit(String group, IntStream partitions, String metadata) {
    var topic = new OffsetCommitRequestData.OffsetCommitRequestTopic().setName("t");
    partitions.forEach(index ->
        topic
            .partitions()
            .add(
                new OffsetCommitRequestData.OffsetCommitRequestPartition()
                    .setPartitionIndex(index)
                    .setCommittedMetadata(metadata)));
    return call(new OffsetCommitRequestData().setGroupId(group).setTopics(List.of(topic)), 8)
        .errorCounts();
  }

  @Test
  void aGroupIdTimesItsOffsetsIsBoundedInOneRequestAndInTheGroup() {
    startCoordinator(300);
    assertThat(commit(LONG, Arrays.stream(new int[2_000]), ""))
        .containsOnlyKeys(Errors.INVALID_REQUEST);
    assertThat(commit("g".repeat(255), Arrays.stream(new int[40_000]), ""))
        .containsOnlyKeys(Errors.INVALID_COMMIT_OFFSET_SIZE);
    for (int from = 0; from <= 250; from += 25) {
      assertThat(commit(LONG, IntStream.range(from, from + 25), ""))
          .containsOnlyKeys(from < 250 ? Errors.NONE : Errors.INVALID_COMMIT_OFFSET_SIZE);
    }
  }

  @Test
  void anOffsetThatIsRequestedRepeatedlyIsReturnedOnce() {
    startCoordinator(1);
    commit("g", IntStream.of(0), "m".repeat(4_000));
    var topic =
        new OffsetFetchRequestData.OffsetFetchRequestTopic()
            .setName("t")
            .setPartitionIndexes(Collections.nCopies(REPETITIONS, 0));
    var response =
        (OffsetFetchResponseData)
            call(new OffsetFetchRequestData().setGroupId("g").setTopics(List.of(topic, topic)), 7)
                .data();
    assertThat(response.topics().stream().flatMap(one -> one.partitions().stream())).hasSize(1);
  }

  private IncrementalAlterConfigsRequestData append(String topic, int broker) {
    String value =
        IntStream.range(0, 3_500).mapToObj(i -> i + ":" + broker).collect(Collectors.joining(","));
    var resource =
        new IncrementalAlterConfigsRequestData.AlterConfigsResource()
            .setResourceType(ConfigResource.Type.TOPIC.id())
            .setResourceName(topic);
    resource
        .configs()
        .add(
            new IncrementalAlterConfigsRequestData.AlterableConfig()
                .setName("leader.replication.throttled.replicas")
                .setConfigOperation(org.apache.kafka.clients.admin.AlterConfigOp.OpType.APPEND.id())
                .setValue(value));
    var request = new IncrementalAlterConfigsRequestData();
    request.resources().add(resource);
    return request;
  }

  @Test
  void appendingBeyondTheLongestValueIsInvalid() {
    client.create("t");
    assertThat(call(append("t", 1), 1).errorCounts()).containsOnlyKeys(Errors.NONE);
    assertThat(call(append("t", 2), 1).errorCounts()).containsOnlyKeys(Errors.INVALID_CONFIG);
  }

  @Test
  void aChangeThatIsTooLargeForOneBatchLeavesTheMetadataLogWritable() {
    var quotas = new AlterClientQuotasRequestData();
    for (int i = 0; i < 300; i++) {
      var user =
          new AlterClientQuotasRequestData.EntityData()
              .setEntityType("user")
              .setEntityName(i + LONG);
      var rate = new AlterClientQuotasRequestData.OpData().setKey("producer_byte_rate").setValue(1);
      quotas
          .entries()
          .add(
              new AlterClientQuotasRequestData.EntryData()
                  .setEntity(List.of(user))
                  .setOps(List.of(rate)));
    }
    assertThat(call(quotas, 1).errorCounts()).containsOnlyKeys(Errors.POLICY_VIOLATION);
    assertThat(client.create("t")).isEqualTo(Errors.NONE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"topic", "cluster", "file"})
  void aCompressedRecordMayNotExceedMaxDecompressedMessageBytes(String level) {
    String key = "max.decompressed.message.bytes";
    node = SimBroker.create(level.equals("file") ? Map.of(key, "1000") : Map.of());
    SimClient producer = new SimClient(node, node.clock());
    producer.create("t");
    if (!level.equals("file")) {
      assertThat(
              level.equals("topic")
                  ? producer.alter("t", key, "1000")
                  : producer.alterBrokers(key, "1000"))
          .isEqualTo(Errors.NONE);
    }
    long nowMs = node.clock().wallMs();
    Compression gzip = Compression.gzip().build();
    String fits = "v".repeat(400);

    assertThat(producer.produce("t", 0, Batches.compressed(gzip, nowMs, fits, LONG)))
        .isEqualTo(Errors.INVALID_RECORD);
    assertThat(producer.produce("t", 0, Batches.compressed(gzip, nowMs, fits, fits, fits)))
        .isEqualTo(Errors.NONE);
    assertThat(producer.produce("t", 0, Batches.plain(nowMs, LONG))).isEqualTo(Errors.NONE);
  }

  @Test
  void transactionalIdsAreMatchedInTheBackground() {
    call(new FindCoordinatorRequestData().setKeyType((byte) 1).setKey("x"), 3);
    for (int i = 0; i < 4; i++) {
      var init =
          new InitProducerIdRequestData()
              .setTransactionalId(i + LONG)
              .setTransactionTimeoutMs(1_000);
      assertThat(call(init, 4).errorCounts()).containsOnlyKeys(Errors.NONE);
    }
    node.hold("transaction-patterns");
    var listing =
        node.send(
            request(new ListTransactionsRequestData().setTransactionalIdPattern("[12]x{50}.*"), 2));
    node.advanceMs(500);
    assertThat(listing.hasResponse()).isFalse();
    node.release();
    assertThat(((ListTransactionsResponseData) listing.response().data()).transactionStates())
        .hasSize(2);
  }

  @Test
  void theConfigsOfNonexistentGroupsAreBounded() {
    var described = new DescribeConfigsRequestData();
    var altered = new AlterConfigsRequestData();
    byte group = ConfigResource.Type.GROUP.id();
    for (int i = 0; i <= 10_000; i++) {
      described
          .resources()
          .add(
              new DescribeConfigsRequestData.DescribeConfigsResource()
                  .setResourceType(group)
                  .setResourceName("g" + i));
      altered
          .resources()
          .add(
              new AlterConfigsRequestData.AlterConfigsResource()
                  .setResourceType(group)
                  .setResourceName("g" + i));
    }
    assertThat(call(described, 4).errorCounts())
        .containsOnlyKeys(Errors.NONE, Errors.POLICY_VIOLATION);
    assertThat(call(altered, 2).errorCounts()).containsOnlyKeys(Errors.POLICY_VIOLATION);
  }
}
