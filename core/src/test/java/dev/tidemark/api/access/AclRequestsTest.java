package dev.tidemark.api.access;

import static org.apache.kafka.common.acl.AclOperation.ALTER;
import static org.apache.kafka.common.acl.AclOperation.CLUSTER_ACTION;
import static org.apache.kafka.common.acl.AclOperation.CREATE;
import static org.apache.kafka.common.acl.AclOperation.DELETE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;
import static org.apache.kafka.common.resource.ResourceType.CLUSTER;
import static org.apache.kafka.common.resource.ResourceType.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.config.AuthorizerConfigs;
import dev.tidemark.log.check.RangeCheck;
import dev.tidemark.monitor.SnapshotField;
import dev.tidemark.monitor.SnapshotQuery;
import dev.tidemark.node.SimBroker;
import dev.tidemark.node.SimClient;
import dev.tidemark.node.SimExchange;
import dev.tidemark.node.SimFetch;
import dev.tidemark.protocol.field.LostTailField;
import dev.tidemark.protocol.field.ReadPointField;
import dev.tidemark.repair.scrub.CheckField;
import dev.tidemark.repair.scrub.CheckQuery;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData.AclCreation;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsFilterResult;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.CreateAclsRequest;
import org.apache.kafka.common.requests.DeleteAclsRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * ACLs that change while a broker runs, and the rules that Kafka has no counterpart for. The
 * anonymous client starts with every permission; each test denies some.
 */
class AclRequestsTest {
  private SimBroker node =
      SimBroker.create(
          Map.of(
              "authorizer.class.name", AuthorizerConfigs.STANDARD_AUTHORIZER,
              "allow.everyone.if.no.acl.found", "true",
              "metadata.log.max.record.bytes.between.snapshots", "2048",
              "offsets.topic.num.partitions", "1"));
  private final SimClient client = new SimClient(node, node.clock());

  @BeforeEach
  void allowEverything() {
    create(
        acl(TOPIC, "*", AclOperation.ALL, AclPermissionType.ALLOW),
        acl(CLUSTER, Resource.CLUSTER_NAME, AclOperation.ALL, AclPermissionType.ALLOW));
    for (String topic : List.of("open", "secret")) {
      client.create(topic);
      client.produce(topic, 1);
    }
  }

  private static AclCreation acl(
      ResourceType type, String name, AclOperation operation, AclPermissionType permission) {
    return CreateAclsRequest.aclCreation(
        new AclBinding(
            new ResourcePattern(type, name, PatternType.LITERAL),
            new AccessControlEntry("User:*", "*", operation, permission)));
  }

  private static AclCreation denial(AclOperation operation) {
    return acl(TOPIC, "secret", operation, AclPermissionType.DENY);
  }

  private void denyOnCluster(AclOperation operation) {
    create(acl(CLUSTER, Resource.CLUSTER_NAME, operation, AclPermissionType.DENY));
  }

  private List<Errors> create(AclCreation... acls) {
    return call(
            new CreateAclsRequestData().setCreations(List.of(acls)), CreateAclsResponseData.class)
        .results()
        .stream()
        .map(result -> Errors.forCode(result.errorCode()))
        .toList();
  }

  private DeleteAclsFilterResult deleteDenials() {
    var denials =
        new AccessControlEntryFilter(null, null, AclOperation.ANY, AclPermissionType.DENY);
    var filter =
        DeleteAclsRequest.deleteAclsFilter(
            new AclBindingFilter(ResourcePatternFilter.ANY, denials));
    return call(
            new DeleteAclsRequestData().setFilters(List.of(filter, filter)),
            DeleteAclsResponseData.class)
        .filterResults()
        .get(0);
  }

  private SimExchange send(ApiMessage data, int version) {
    return node.send(
        AbstractRequest.parseRequest(
                ApiKeys.forId(data.apiKey()),
                (short) version,
                MessageUtil.toByteBufferAccessor(data, (short) version))
            .request);
  }

  private <T> T call(ApiMessage data, Class<T> response) {
    SimExchange sent = send(data, ApiKeys.forId(data.apiKey()).latestVersion(false));
    node.advanceMs(100);
    return response.cast(sent.response().data());
  }

  @Test
  void aRevokedPermissionEndsAFetchSessionsReadsUntilItIsGrantedAgain() {
    FetchRequestData first =
        SimFetch.of("secret", 0).and("open", 0, 0).request().data().setSessionEpoch(0);
    int session = ((FetchResponse) send(first, 12).response()).sessionId();
    IntFunction<List<PartitionData>> next =
        epoch ->
            SimFetch.parts(
                (FetchResponse)
                    send(new FetchRequestData().setSessionId(session).setSessionEpoch(epoch), 12)
                        .response());

    create(denial(READ));
    List<PartitionData> denied = next.apply(1);
    deleteDenials();

    assertThat(denied)
        .extracting(one -> Errors.forCode(one.errorCode()))
        .containsExactly(Errors.TOPIC_AUTHORIZATION_FAILED, Errors.NONE);
    assertThat(denied).extracting(one -> SimFetch.offsets(one).size()).containsExactly(0, 1);
    assertThat(next.apply(2)).extracting(one -> SimFetch.offsets(one).size()).containsExactly(1, 1);
  }

  @ParameterizedTest
  @ValueSource(shorts = {0, 1})
  void aProduceRequestAppendsOnlyToThePermittedTopics(short acks) {
    create(denial(WRITE));
    ProduceRequestData request = new ProduceRequestData().setAcks(acks);
    for (String topic : List.of("secret", "open")) {
      MemoryRecords records =
          MemoryRecords.withRecords(
              Compression.NONE, new SimpleRecord(node.clock().wallMs(), new byte[1]));
      request
          .topicData()
          .add(
              new TopicProduceData()
                  .setName(topic)
                  .setPartitionData(List.of(new PartitionProduceData().setRecords(records))));
    }

    send(request, 12);

    assertThat(List.of(client.latest("secret"), client.latest("open"))).containsExactly(1L, 2L);
  }

  @Test
  void aTopicIsNotCreatedThroughTheNameBesideAnId() {
    denyOnCluster(CREATE);
    create(acl(TOPIC, "new", DESCRIBE, AclPermissionType.DENY));
    MetadataRequestTopic disguised =
        new MetadataRequestTopic()
            .setName("new")
            .setTopicId(node.image().topics().getTopic("open").id());

    call(new MetadataRequestData().setTopics(List.of(disguised)), MetadataResponseData.class);

    assertThat(node.image().topics().topicsByName()).containsOnlyKeys("open", "secret");
  }

  @Test
  void aRegularExpressionSubscribesOnlyToTopicsThatTheMemberMayDescribe() {
    create(denial(DESCRIBE));
    call(
        new FindCoordinatorRequestData().setCoordinatorKeys(List.of("g")),
        FindCoordinatorResponseData.class);
    ConsumerGroupHeartbeatRequestData heartbeat =
        new ConsumerGroupHeartbeatRequestData()
            .setGroupId("g")
            .setMemberId("m")
            .setRebalanceTimeoutMs(1000)
            .setSubscribedTopicRegex("open|secret")
            .setTopicPartitions(List.of());
    heartbeat.setMemberEpoch(
        call(heartbeat, ConsumerGroupHeartbeatResponseData.class).memberEpoch());
    node.advanceMs(2_000);

    assertThat(
            call(heartbeat, ConsumerGroupHeartbeatResponseData.class)
                .assignment()
                .topicPartitions())
        .extracting(topic -> topic.topicId())
        .containsExactly(node.image().topics().getTopic("open").id());
  }

  private String lostTails(ApiMessage request, String question) {
    LostTailField.putCommand(request, question);
    return LostTailField.resultIn(call(request, ApiMessage.class)).text();
  }

  @Test
  void lostTailsNeedTheTopicsPermissionBesidesTheClusters() {
    create(denial(READ), denial(DELETE));

    assertThat(lostTails(new DescribeLogDirsRequestData(), "list secret")).isEqualTo("0\n");
    assertThat(lostTails(new DescribeLogDirsRequestData(), "read open 0 x 0"))
        .contains("lists no lost tail");
    assertThat(lostTails(new DescribeLogDirsRequestData(), "read secret 0 x 0"))
        .contains("READ permission on topic secret");
    assertThat(lostTails(new AlterReplicaLogDirsRequestData(), "drop open 0 x"))
        .contains("lists no lost tail");
    assertThat(lostTails(new AlterReplicaLogDirsRequestData(), "drop secret 0 x"))
        .contains("DELETE permission on topic secret");

    denyOnCluster(DESCRIBE);
    denyOnCluster(ALTER);
    assertThat(lostTails(new DescribeLogDirsRequestData(), "list"))
        .contains("DESCRIBE permission on the cluster");
    assertThat(lostTails(new AlterReplicaLogDirsRequestData(), "drop open 0 x"))
        .contains("ALTER permission on the cluster");
  }

  private RangeCheck check(String topic) throws IOException {
    return CheckField.checkIn(
        call(CheckField.request(new CheckQuery(topic, 0, 0, 1, true)), ApiMessage.class));
  }

  @Test
  void onlyBrokersAndReadersOfATopicGetItsChecksumsAndBatches() throws IOException {
    create(denial(READ));
    assertThat(check("secret")).isNotNull();

    denyOnCluster(CLUSTER_ACTION);

    assertThat(check("open")).isNotNull();
    assertThatThrownBy(() -> check("secret")).hasMessageContaining("not authorized");
  }

  @Test
  void onlyBrokersMayCompareReplicas() {
    DescribeLogDirsRequestData request = new DescribeLogDirsRequestData();
    request.unknownTaggedFields().add(new RawTaggedField(10_072, new byte[] {1, 2}));
    assertThat(call(request, DescribeLogDirsResponseData.class).errorCode())
        .isEqualTo(Errors.INVALID_REQUEST.code());

    denyOnCluster(CLUSTER_ACTION);

    assertThat(call(request, DescribeLogDirsResponseData.class).errorCode())
        .isEqualTo(Errors.CLUSTER_AUTHORIZATION_FAILED.code());
  }

  @Test
  void aReplicationSnapshotNeedsDescribeOnTheCluster() throws IOException {
    ApiMessage request = SnapshotField.request(SnapshotQuery.ALL);
    assertThat(SnapshotField.snapshotIn(call(request, ApiMessage.class)).replicas()).hasSize(2);

    denyOnCluster(DESCRIBE);

    assertThatThrownBy(() -> SnapshotField.snapshotIn(call(request, ApiMessage.class)))
        .hasMessageContaining("not authorized");
  }

  @Test
  void onlyABrokerMayRequestAReadPointForAFollower() {
    ListOffsetsPartition partition =
        new ListOffsetsPartition().setTimestamp(ListOffsetsRequest.LATEST_TIMESTAMP);
    new ReadPointField(node.image().topics().getTopic("open").id(), 2, false, true, true)
        .addTo(partition);
    ListOffsetsRequestData request =
        new ListOffsetsRequestData()
            .setReplicaId(-1)
            .setTopics(
                List.of(new ListOffsetsTopic().setName("open").setPartitions(List.of(partition))));
    Supplier<Errors> error =
        () ->
            Errors.forCode(
                call(request, ListOffsetsResponseData.class)
                    .topics()
                    .get(0)
                    .partitions()
                    .get(0)
                    .errorCode());
    assertThat(error.get()).isEqualTo(Errors.NONE);

    denyOnCluster(CLUSTER_ACTION);

    assertThat(error.get()).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
    assertThat(client.latest("open")).isEqualTo(1);
  }

  @Test
  void aclsSurviveSnapshotsAndAPowerLoss() {
    create(denial(WRITE));
    for (int i = 0; i < 50; i++) {
      deleteDenials();
      create(denial(READ));
    }

    node = node.afterPowerLoss(1);

    SimClient later = new SimClient(node, node.clock());
    assertThat(later.fetchError("secret")).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
    assertThat(later.produce("secret", 1)).isEqualTo(Errors.NONE);
  }

  @Test
  void anInvalidOrRepeatedAclDoesNotAffectTheOthersOfItsRequest() {
    List<Errors> errors =
        create(
            denial(READ),
            denial(READ),
            denial(READ).setHost("127.0.0.0/8"),
            denial(READ).setPrincipal("alice"),
            denial(READ).setResourceName(""),
            denial(READ).setHost(""),
            denial(READ).setHost("10.0.0.0/99"),
            denial(READ).setOperation(AclOperation.ANY.code()),
            denial(READ).setResourcePatternType(PatternType.MATCH.code()),
            denial(READ).setResourceType(ResourceType.CLUSTER.code()));

    assertThat(errors.subList(0, 3)).containsOnly(Errors.NONE);
    assertThat(errors.subList(3, errors.size())).containsOnly(Errors.INVALID_REQUEST);
    assertThat(deleteDenials().matchingAcls()).hasSize(2);
  }

  @Test
  void aRequestChangesAtMostTenThousandAcls() {
    AclCreation[] acls =
        IntStream.rangeClosed(0, 10_000)
            .mapToObj(i -> denial(READ).setResourceName("t" + i))
            .toArray(AclCreation[]::new);

    assertThat(create(acls)).containsOnly(Errors.INVALID_REQUEST);
    assertThat(create(Arrays.copyOf(acls, 10_000))).containsOnly(Errors.NONE);
    create(acls[10_000]);
    assertThat(deleteDenials().errorMessage()).contains("at most 10000");
  }

  @Test
  void aBatchDoesNotOvertakeOneThatWasRejectedBeforeItsTopicIdWasKnown() {
    AclRequestsTest twin = new AclRequestsTest(); // the same seed gives the same topic ids
    twin.allowEverything();
    twin.client.create("new");
    var all = new MetadataRequestData().setTopics(null);
    Uuid id = twin.call(all, MetadataResponseData.class).topics().find("new").topicId();

    assertThat(produceById(id, 0)).isEqualTo(Errors.UNKNOWN_TOPIC_ID);
    client.create("new");

    assertThat(produceById(id, 1)).isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    assertThat(produceById(id, 0)).isEqualTo(Errors.NONE);
    assertThat(produceById(id, 1)).isEqualTo(Errors.NONE);
  }

  @ParameterizedTest
  @CsvSource({"0, false", "1, false", "1, true"})
  void aTopicThatIsCreatedWhileAProduceRequestWaitsIsNotWrittenUnchecked(
      short acks, boolean existed) {
    if (existed) {
      client.create("new");
    }
    var large =
        MemoryRecords.withRecords(
            Compression.gzip().build(), new SimpleRecord(node.clock().wallMs(), new byte[900_000]));
    var request = new ProduceRequestData().setAcks(acks).setTimeoutMs(1_000);
    request.topicData().add(named("open", large));
    request.topicData().add(named("new", idempotent(0)));
    node.hold("validat");
    send(request, 12);

    if (existed) {
      client.delete("new");
    }
    create(denial(WRITE).setResourceName("new"));
    client.create("new");
    assertThat(node.leader("open").log().logEndOffset()).as("the request still waits").isEqualTo(1);
    node.release();
    node.advanceMs(100);

    assertThat(node.leader("open").log().logEndOffset()).isEqualTo(2);
    assertThat(node.leader("new").log().logEndOffset()).isZero();
  }

  @Test
  void aBatchDoesNotOvertakeOneThatWasRejectedBeforeItsTopicNameWasKnown() {
    assertThat(produceByName("new", 0)).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    client.create("new");

    assertThat(produceByName("new", 1)).isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    assertThat(produceByName("new", 0)).isEqualTo(Errors.NONE);
  }

  private MemoryRecords idempotent(int sequence) {
    return MemoryRecords.withIdempotentRecords(
        Compression.NONE,
        7,
        (short) 0,
        sequence,
        new SimpleRecord(node.clock().wallMs(), new byte[1]));
  }

  private static ProduceRequestData.TopicProduceData named(String topic, MemoryRecords records) {
    return new ProduceRequestData.TopicProduceData()
        .setName(topic)
        .setPartitionData(
            List.of(new ProduceRequestData.PartitionProduceData().setRecords(records)));
  }

  private Errors produceByName(String topic, int sequence) {
    return produce(named(topic, idempotent(sequence)), 12);
  }

  private Errors produceById(Uuid topicId, int sequence) {
    return produce(named("", idempotent(sequence)).setTopicId(topicId), 13);
  }

  private Errors produce(ProduceRequestData.TopicProduceData data, int version) {
    var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(1_000);
    request.topicData().add(data);
    SimExchange sent = send(request, version);
    node.advanceMs(100);
    var topic = ((ProduceResponseData) sent.response().data()).responses().iterator().next();
    return Errors.forCode(topic.partitionResponses().get(0).errorCode());
  }
}
