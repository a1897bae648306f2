package dev.tidemark.api;

import static dev.tidemark.api.AmplificationTest.request;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.config.AuthorizerConfigs;
import dev.tidemark.node.SimBroker;
import dev.tidemark.node.SimClient;
import dev.tidemark.node.SimExchange;
import dev.tidemark.protocol.request.KeyedCollections;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.CreateAclsRequest;
import org.apache.kafka.common.requests.DeleteAclsRequest;
import org.apache.kafka.common.requests.DeleteRecordsRequest;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests with more entries than a shard handles in one event. */
class LargeRequestsTest {
  private static final int MANY = 2_500;

  private SimBroker node = SimBroker.create(Map.of("offsets.topic.num.partitions", "1"));
  private final SimClient client = new SimClient(node, node.clock());

  private AbstractResponse call(ApiMessage data, int version) {
    return node.send(request(data, version)).response();
  }

  private static MetadataRequestData metadata(List<String> names) {
    return new MetadataRequestData()
        .setTopics(
            names.stream()
                .map(name -> new MetadataRequestData.MetadataRequestTopic().setName(name))
                .toList());
  }

  private static List<String> numbered(String format, int count) {
    return IntStream.range(0, count).mapToObj(format::formatted).toList();
  }

  private ProduceRequestData produce(int acks) {
    var record = new SimpleRecord(node.clock().wallMs(), new byte[1]);
    var topic = new ProduceRequestData.TopicProduceData().setName("t");
    // The partitions that exist are in the first slice and in the last.
    for (int i = 0; i <= MANY; i++) {
      topic
          .partitionData()
          .add(
              new ProduceRequestData.PartitionProduceData()
                  .setIndex(i == 0 ? 0 : i == MANY ? 1 : i + 1)
                  .setRecords(MemoryRecords.withRecords(Compression.NONE, record)));
    }
    var request = new ProduceRequestData().setAcks((short) acks).setTimeoutMs(1_000);
    request.topicData().add(topic);
    return request;
  }

  private long endOffset(int partition) {
    return client.offset("t", partition, -1).offset();
  }

  @Test
  void theShardServesOthersWhileALargeRequestIsRead() {
    client.create("t", 2);
    node.hold("large-requests");

    SimExchange large = node.send(request(produce(-1), 12));

    assertThat(large.hasResponse()).isFalse();
    assertThat(endOffset(0)).isZero();
    node.release();
    assertThat(large.response().errorCounts())
        .isEqualTo(Map.of(Errors.NONE, 2, Errors.UNKNOWN_TOPIC_OR_PARTITION, MANY - 1));
  }

  @Test
  void anEventHandlesOneSlice() {
    client.create("t", 2);
    var first = node.leader("t");
    SimExchange large = node.post(request(produce(1), 12));
    while (first.log().logEndOffset() == 0) {
      assertThat(node.runNext()).isTrue();
    }
    node.hold("large-requests");

    assertThat(endOffset(1)).isZero();
    node.release();
    assertThat(endOffset(1)).isOne();
    assertThat(large.hasResponse()).isTrue();
  }

  @Test
  void anAcksZeroProduceSurvivesADisconnectAndAnErrorInAnEarlierSlice() {
    client.create("t", 2);
    node.hold("large-requests");
    node.send(request(produce(0), 12)).abandon();

    node.release();

    assertThat(List.of(endOffset(0), endOffset(1))).containsOnly(1L);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 10})
  void aTopicThatSpansSlicesHasOneEntryInTheResponse(int version) {
    var request = new ListOffsetsRequestData().setReplicaId(-1);
    for (String name : List.of("a", "b")) {
      var topic = new ListOffsetsRequestData.ListOffsetsTopic().setName(name);
      for (int i = 0; i < MANY; i++) {
        topic
            .partitions()
            .add(new ListOffsetsRequestData.ListOffsetsPartition().setPartitionIndex(i));
      }
      request.topics().add(topic);
    }

    var response = (ListOffsetsResponseData) call(request, version).data();

    assertThat(response.topics()).extracting(topic -> topic.name()).containsExactly("a", "b");
    for (var topic : response.topics()) {
      assertThat(topic.partitions().stream().map(one -> one.partitionIndex()).toList())
          .isEqualTo(IntStream.range(0, MANY).boxed().toList());
    }
  }

  @Test
  void aGroupThatSpansSlicesHasOneEntryInTheResponse() {
    call(new FindCoordinatorRequestData().setKey("g"), 3);
    var topic =
        new OffsetFetchRequestData.OffsetFetchRequestTopics()
            .setName("t")
            .setPartitionIndexes(IntStream.range(0, MANY).boxed().toList());
    var group =
        new OffsetFetchRequestData.OffsetFetchRequestGroup()
            .setGroupId("g")
            .setTopics(List.of(topic));

    var response =
        (OffsetFetchResponseData)
            call(new OffsetFetchRequestData().setGroups(List.of(group)), 9).data();

    assertThat(response.groups()).hasSize(1);
    assertThat(response.groups().get(0).topics()).hasSize(1);
    assertThat(response.groups().get(0).topics().get(0).partitions()).hasSize(MANY);
  }

  /** These names have nearly equal hash codes. */
  @Test
  void metadataForAllTopicNamesOfALargeClusterIsServed() {
    node = SimBroker.create(Map.of("authorizer.class.name", AuthorizerConfigs.STANDARD_AUTHORIZER));
    List<String> names =
        IntStream.range(0, 25_000).mapToObj(i -> "tenant" + i / 100 + "-t" + i % 100).toList();
    var described = new DescribeTopicPartitionsRequestData();
    var dirs = new DescribeLogDirsRequestData();
    KeyedCollections.reserve(dirs.topics(), names.size());
    for (String name : names) {
      described.topics().add(new DescribeTopicPartitionsRequestData.TopicRequest().setName(name));
      dirs.topics().add(new DescribeLogDirsRequestData.DescribableLogDirTopic().setTopic(name));
    }

    for (var request : List.of(request(metadata(names), 12), request(described, 0))) {
      assertThat(node.send(request).hasResponse()).as(request.apiKey().name).isTrue();
    }
    assertThat(call(dirs, 4).errorCounts()).containsOnlyKeys(Errors.CLUSTER_AUTHORIZATION_FAILED);
  }

  @Test
  void twentyThousandConsecutivePartitionsAreServed() {
    var topic = new DeleteRecordsRequestData.DeleteRecordsTopic().setName("t");
    for (int i = 0; i < 20_000; i++) {
      topic
          .partitions()
          .add(new DeleteRecordsRequestData.DeleteRecordsPartition().setPartitionIndex(i));
    }
    var request = new DeleteRecordsRequestData().setTopics(List.of(topic));

    assertThat(node.send(new DeleteRecordsRequest.Builder(request).build()).hasResponse()).isTrue();
  }

  @Test
  void slicesDoNotMultiplyTheLimitsOfARequest() {
    var creation = new CreateTopicsRequestData();
    for (String name : numbered("c%d", MANY)) {
      creation
          .topics()
          .add(
              new CreateTopicsRequestData.CreatableTopic()
                  .setName(name)
                  .setNumPartitions(5)
                  .setReplicationFactor((short) 1));
    }
    assertThat(call(creation, 7).errorCounts()).isEqualTo(Map.of(Errors.POLICY_VIOLATION, MANY));

    var response = (MetadataResponseData) call(metadata(numbered("m%d", 1_100)), 12).data();
    assertThat(response.topics()).hasSize(1_100);
    assertThat(response.brokers()).hasSize(1);
    assertThat(node.image().topics().topicsById()).hasSize(1_000);
  }

  /** The first ACL revokes the caller's permission, and the last one restores it. */
  @Test
  void theAclsOfARequestChangeTogether() {
    node =
        SimBroker.create(
            Map.of(
                "authorizer.class.name",
                AuthorizerConfigs.STANDARD_AUTHORIZER,
                "allow.everyone.if.no.acl.found",
                "true"));
    var creation = new CreateAclsRequestData();
    var deletion = new DeleteAclsRequestData();
    for (int i = 0; i < MANY; i++) {
      var acl =
          new AclBinding(
              new ResourcePattern(ResourceType.CLUSTER, Resource.CLUSTER_NAME, PatternType.LITERAL),
              new AccessControlEntry(
                  i == MANY - 1 ? "User:ANONYMOUS" : "User:u" + i,
                  "*",
                  AclOperation.ALL,
                  AclPermissionType.ALLOW));
      creation.creations().add(CreateAclsRequest.aclCreation(acl));
      deletion.filters().add(DeleteAclsRequest.deleteAclsFilter(acl.toFilter()));
    }
    Collections.reverse(deletion.filters());

    assertThat(call(creation, 3).errorCounts()).isEqualTo(Map.of(Errors.NONE, MANY));
    assertThat(call(deletion, 3).errorCounts()).containsOnlyKeys(Errors.NONE);
    assertThat(node.image().acls().acls()).isEmpty();
  }

  @Test
  void manyRecordsAreValidatedInTheBackground() {
    client.create("t", 4);
    var records = new SimpleRecord[20_000];
    Arrays.fill(records, new SimpleRecord(node.clock().wallMs(), new byte[0]));
    var batch = MemoryRecords.withRecords(Compression.NONE, records);
    var topic = new ProduceRequestData.TopicProduceData().setName("t");
    for (int i = 0; i < 4; i++) {
      topic
          .partitionData()
          .add(new ProduceRequestData.PartitionProduceData().setIndex(i).setRecords(batch));
    }
    var produce = new ProduceRequestData().setAcks((short) 1);
    produce.topicData().add(topic);
    node.hold("validation");

    SimExchange large = node.send(request(produce, 12));

    assertThat(List.of(endOffset(0), endOffset(3))).containsExactly(20_000L, 0L);
    node.release();
    assertThat(large.response().errorCounts()).isEqualTo(Map.of(Errors.NONE, 4));
  }

  @Test
  void anAtomicRequestFailsBeyondItsLimit() {
    var member = new LeaveGroupRequestData.MemberIdentity();
    var leave =
        new LeaveGroupRequestData().setGroupId("g").setMembers(Collections.nCopies(64_001, member));

    assertThat(call(leave, 5).errorCounts()).containsOnlyKeys(Errors.INVALID_REQUEST);
  }

  @Test
  void anExceededLimitIsReportedInTheTopLevelErrorCodeIfThereIsOne() {
    var join = new JoinGroupRequestData().setGroupId("g").setProtocolType("p");
    for (int i = 0; i < 257; i++) {
      join.protocols().add(new JoinGroupRequestData.JoinGroupRequestProtocol().setName("a"));
    }

    assertThat(call(join, 9).errorCounts()).containsOnlyKeys(Errors.INVALID_REQUEST);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void keysThatCollideInJavasHashMapsAreLimited(boolean byPartition) {
    var dirs = new DescribeLogDirsRequestData();
    var heartbeat = new ConsumerGroupHeartbeatRequestData().setGroupId("g").setMemberId("m");
    heartbeat.setSubscribedTopicNames(new ArrayList<>());
    for (int i = 0; i < 2_048; i++) {
      String name = Integer.toBinaryString(2_048 + i).replace("0", "Aa").replace("1", "BB");
      heartbeat.subscribedTopicNames().add(name);
      // The name's hash grows by 31 while the partition falls by 1, so all pairs have the same
      // hash.
      var topic = new DescribeLogDirsRequestData.DescribableLogDirTopic();
      dirs.topics().add(topic.setTopic((char) ('a' + i) + "t").setPartitions(List.of(2_048 - i)));
    }

    if (byPartition) {
      assertThat(call(dirs, 4).errorCounts()).containsOnlyKeys(Errors.INVALID_REQUEST);
    } else {
      assertThat(((ConsumerGroupHeartbeatResponseData) call(heartbeat, 1).data()).errorMessage())
          .contains("have the same hash");
    }
  }

  @Test
  void theNumberOfTopicsWithTheSameHashCodeIsLimited() {
    List<Map<Errors, Integer>> results = new ArrayList<>();
    for (int first : List.of(0, 50)) {
      var creation = new CreateTopicsRequestData();
      for (int i = first; i < first + 50; i++) {
        String name = Integer.toBinaryString(128 + i).replace("0", "Aa").replace("1", "BB");
        var topic = new CreateTopicsRequestData.CreatableTopic().setName(name);
        creation.topics().add(topic.setNumPartitions(1).setReplicationFactor((short) 1));
      }
      results.add(call(creation, 7).errorCounts());
    }

    assertThat(results)
        .containsExactly(
            Map.of(Errors.NONE, 50), Map.of(Errors.NONE, 14, Errors.POLICY_VIOLATION, 36));
  }

  @Test
  void numberedTopicsWithManyPartitionsDoNotCountAsColliding() {
    var dirs = new DescribeLogDirsRequestData();
    List<Integer> partitions = IntStream.range(0, 100).boxed().toList();
    for (String name : numbered("t%03d", 630)) {
      var topic = new DescribeLogDirsRequestData.DescribableLogDirTopic();
      dirs.topics().add(topic.setTopic(name).setPartitions(partitions));
    }

    assertThat(call(dirs, 4).errorCounts()).containsOnlyKeys(Errors.NONE);
  }

  private static FetchRequestData fetch(int first, int count) {
    List<FetchRequestData.FetchPartition> partitions = new ArrayList<>();
    for (int i = first; i < first + count; i++) {
      partitions.add(new FetchRequestData.FetchPartition().setPartition(i));
    }
    var topic = new FetchRequestData.FetchTopic().setTopic("t").setPartitions(partitions);
    return new FetchRequestData().setSessionEpoch(0).setTopics(List.of(topic));
  }

  @Test
  void aLargeFetchIsReadInStepsAndEncodedInAnEventOfItsOwn() {
    client.create("t", 1);

    assertThat(eventsFor(fetch(0, 1_001)) - eventsFor(fetch(0, 1_000))).isEqualTo(6);
    assertThat(eventsFor(fetch(0, 5_001)) - eventsFor(fetch(0, 1_001))).isEqualTo(4);
  }

  @Test
  void largeListingsAreFilteredByAclsInSteps() {
    node =
        SimBroker.create(
            Map.of(
                "authorizer.class.name",
                AuthorizerConfigs.STANDARD_AUTHORIZER,
                "allow.everyone.if.no.acl.found",
                "true"));
    List<String> visible = numbered("t%04d", 1_500);
    var creation = new CreateTopicsRequestData();
    var commit = new OffsetCommitRequestData().setGroupId("g");
    var partition = new OffsetCommitRequestData.OffsetCommitRequestPartition();
    for (String name : Stream.concat(visible.stream(), Stream.of("hidden")).toList()) {
      var topic = new CreateTopicsRequestData.CreatableTopic().setName(name);
      creation.topics().add(topic.setNumPartitions(1).setReplicationFactor((short) 1));
      var offsets = new OffsetCommitRequestData.OffsetCommitRequestTopic().setName(name);
      commit.topics().add(offsets.setPartitions(List.of(partition)));
    }
    call(creation, 7);
    call(new FindCoordinatorRequestData().setKey("g"), 3);
    call(commit, 8);
    var others = new AccessControlEntry("User:x", "*", AclOperation.ALL, AclPermissionType.ALLOW);
    for (String name : List.of("hidden", "__consumer_offsets")) {
      var acl =
          new AclBinding(
              new ResourcePattern(ResourceType.TOPIC, name, PatternType.LITERAL), others);
      call(
          new CreateAclsRequestData().setCreations(List.of(CreateAclsRequest.aclCreation(acl))), 3);
    }

    var metadata = (MetadataResponseData) inSteps(new MetadataRequestData().setTopics(null), 12);
    var page =
        (DescribeTopicPartitionsResponseData) inSteps(new DescribeTopicPartitionsRequestData(), 0);
    var offsets =
        (OffsetFetchResponseData)
            inSteps(new OffsetFetchRequestData().setGroupId("g").setTopics(null), 7);

    assertThat(metadata.topics().stream().map(topic -> topic.name())).isEqualTo(visible);
    assertThat(page.topics().stream().map(topic -> topic.name())).isEqualTo(visible);
    assertThat(offsets.topics().stream().map(topic -> topic.name()).sorted()).isEqualTo(visible);
  }

  @ParameterizedTest
  @CsvSource({"10000, NONE", "10001, INVALID_REQUEST"})
  void aRequestAcknowledgesAtMostTheMaximumPartitionsOfAShareSession(int partitions, Errors error) {
    call(new ShareFetchRequestData().setGroupId("g").setMemberId("m"), 1);
    var request =
        new ShareAcknowledgeRequestData().setGroupId("g").setMemberId("m").setShareSessionEpoch(1);
    var random = new SplittableRandom(1);
    for (int i = 0; i < partitions; i++) {
      var topic =
          new ShareAcknowledgeRequestData.AcknowledgeTopic()
              .setTopicId(new Uuid(random.nextLong(), random.nextLong()));
      topic.partitions().add(new ShareAcknowledgeRequestData.AcknowledgePartition());
      request.topics().add(topic);
    }

    SimExchange exchange = node.send(request(request, 1));

    assertThat(((ShareAcknowledgeResponseData) exchange.response().data()).errorCode())
        .isEqualTo(error.code());
  }

  private ApiMessage inSteps(ApiMessage data, int version) {
    SimExchange exchange = node.post(request(data, version));
    assertThat(eventsUntilResponse(exchange)).as("events").isGreaterThan(6);
    return exchange.response().data();
  }

  private int eventsFor(FetchRequestData fetch) {
    return eventsUntilResponse(node.post(request(fetch, 12)));
  }

  private int eventsUntilResponse(SimExchange exchange) {
    int events = 0;
    for (; !exchange.hasResponse(); events++) {
      assertThat(node.runNext()).isTrue();
    }
    return events;
  }

  @Test
  void theNumberOfUnknownPartitionsInAConsumerFetchIsLimited() {
    var tooMany = (FetchResponseData) call(fetch(0, 25_001), 12).data();
    assertThat(Errors.forCode(tooMany.errorCode())).isEqualTo(Errors.INVALID_REQUEST);

    int session = ((FetchResponseData) call(fetch(0, 25_000), 12).data()).sessionId();
    var grown = call(fetch(25_000, 1).setSessionId(session).setSessionEpoch(1), 12);
    assertThat(grown.errorCounts()).containsOnlyKeys(Errors.FETCH_SESSION_ID_NOT_FOUND);
  }
}
