package dev.tidemark.fuzz.generated;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;

/** The second client: it sets the node up, and must be able to list and describe everything. */
final class Administrator {
  static final String NAME = "admin";

  /**
   * A user who may do anything with topics that start with t, and with all groups and transactions.
   */
  static final String TENANT = "tenant";

  static final String OWN_TOPIC = "own";
  private static final int MAX_WAIT_S = 60;

  /** Longer than any label, whatever the names are. */
  private static final int MAX_METRIC_LINE_BYTES = 2_000;

  private final VirtualNode node;
  private final String user;

  Administrator(VirtualNode node) {
    this(node, NAME);
  }

  /** Sends its requests as another user. */
  Administrator(VirtualNode node, String user) {
    this.user = user;
    this.node = node;
  }

  void setUp(boolean hasAcls) {
    CreateTopicsRequestData topics = new CreateTopicsRequestData().setTimeoutMs(10_000);
    for (String name : List.of(Vocabulary.TOPICS.get(0), Vocabulary.TOPICS.get(1), OWN_TOPIC)) {
      topics
          .topics()
          .mustAdd(
              new CreateTopicsRequestData.CreatableTopic()
                  .setName(name)
                  .setNumPartitions(Vocabulary.PARTITIONS)
                  .setReplicationFactor((short) 1));
    }
    succeed(topics);
    for (byte type = 0; type <= 1; type++) {
      succeed(new FindCoordinatorRequestData().setKeyType(type).setCoordinatorKeys(List.of("a")));
    }
    if (hasAcls) {
      succeed(
          new CreateAclsRequestData()
              .setCreations(
                  List.of(
                      allow(ResourceType.TOPIC, "t", PatternType.PREFIXED),
                      allow(ResourceType.GROUP, "*", PatternType.LITERAL),
                      allow(ResourceType.TRANSACTIONAL_ID, "*", PatternType.LITERAL))));
    }
    node.advanceMs(500);
  }

  /** Creates single-partition topics named t0, t1 and so on, starting at {@code first}. */
  void createNumbered(int first, int count) {
    CreateTopicsRequestData topics = new CreateTopicsRequestData().setTimeoutMs(60_000);
    for (int i = first; i < first + count; i++) {
      topics
          .topics()
          .mustAdd(
              new CreateTopicsRequestData.CreatableTopic()
                  .setName("t" + i)
                  .setNumPartitions(1)
                  .setReplicationFactor((short) 1));
    }
    succeed(topics);
    node.advanceMs(500);
  }

  /** Creates groups with one offset each, and as many transactional ids. */
  void createGroupsAndTransactionalIds(int count) {
    var topic =
        new OffsetCommitRequestData.OffsetCommitRequestTopic()
            .setTopicId(node.image().topics().getTopic(OWN_TOPIC).id())
            .setPartitions(List.of(new OffsetCommitRequestData.OffsetCommitRequestPartition()));
    for (int i = 0; i < count; i++) {
      succeed(new OffsetCommitRequestData().setGroupId("g" + i).setTopics(List.of(topic)));
      succeed(
          new InitProducerIdRequestData().setTransactionalId("x" + i).setTransactionTimeoutMs(1));
    }
  }

  void delete(List<String> topics) {
    succeed(
        new DeleteTopicsRequestData()
            .setTimeoutMs(60_000)
            .setTopics(
                topics.stream()
                    .map(name -> new DeleteTopicsRequestData.DeleteTopicState().setName(name))
                    .toList()));
  }

  void changeAcls() {
    var another = allow(ResourceType.TOPIC, "another", PatternType.LITERAL);
    succeed(new CreateAclsRequestData().setCreations(List.of(another)));
  }

  private static CreateAclsRequestData.AclCreation allow(
      ResourceType type, String name, PatternType pattern) {
    return new CreateAclsRequestData.AclCreation()
        .setResourceType(type.code())
        .setResourceName(name)
        .setResourcePatternType(pattern.code())
        .setPrincipal("User:" + TENANT)
        .setHost("*")
        .setOperation(AclOperation.ALL.code())
        .setPermissionType(AclPermissionType.ALLOW.code());
  }

  /** For nodes whose other clients may not change the cluster. */
  void produce() {
    SimpleRecord record = new SimpleRecord(VirtualNode.START_MS, new byte[1]);
    ProduceRequestData request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(10_000);
    request
        .topicData()
        .mustAdd(
            new ProduceRequestData.TopicProduceData()
                .setTopicId(node.image().topics().getTopic(OWN_TOPIC).id())
                .setPartitionData(
                    List.of(
                        new ProduceRequestData.PartitionProduceData()
                            .setRecords(MemoryRecords.withRecords(Compression.NONE, record)))));
    succeed(request);
  }

  void describeEverything() throws IOException {
    call(new MetadataRequestData().setTopics(null));
    call(new DescribeLogDirsRequestData().setTopics(null));
    call(new DescribeClientQuotasRequestData());
    call(new DescribeUserScramCredentialsRequestData());
    byte any = 1;
    call(
        new DescribeAclsRequestData()
            .setResourceTypeFilter(any)
            .setResourceNameFilter(null)
            .setPatternTypeFilter(any)
            .setPrincipalFilter(null)
            .setHostFilter(null)
            .setOperation(any)
            .setPermissionType(any));
    describeConfigs();
    describeGroups();
    var transactions =
        (ListTransactionsResponseData) call(new ListTransactionsRequestData()).data();
    call(
        new DescribeTransactionsRequestData()
            .setTransactionalIds(
                transactions.transactionStates().stream()
                    .map(ListTransactionsResponseData.TransactionState::transactionalId)
                    .toList()));
    node.scrape().writeTo(new LineLimit());
  }

  private void describeConfigs() {
    call(
        new DescribeConfigsRequestData()
            .setResources(
                node.image().configs().resourceData().keySet().stream()
                    .map(resource ->
                        new DescribeConfigsRequestData.DescribeConfigsResource()
                            .setResourceType(resource.type().id())
                            .setResourceName(resource.name())
                            .setConfigurationKeys(null))
                    .toList()));
  }

  private void describeGroups() {
    var listed = (ListGroupsResponseData) call(new ListGroupsRequestData()).data();
    List<String> ids =
        listed.groups().stream().map(ListGroupsResponseData.ListedGroup::groupId).toList();
    call(new DescribeGroupsRequestData().setGroups(ids));
    call(new ConsumerGroupDescribeRequestData().setGroupIds(ids));
    for (String id : ids) {
      var group = new OffsetFetchRequestData.OffsetFetchRequestGroup().setGroupId(id);
      call(new OffsetFetchRequestData().setGroups(List.of(group.setTopics(null))));
    }
  }

  void succeed(ApiMessage request) {
    AbstractResponse response = call(request);
    if (!List.of(Errors.NONE).containsAll(response.errorCounts().keySet())) {
      throw new Finding("the administrator's request fails", response);
    }
  }

  AbstractResponse call(ApiMessage request) {
    ApiKeys api = ApiKeys.forId(request.apiKey());
    short version = api.latestVersion(false);
    RequestHeader header = new RequestHeader(api, version, NAME, 0);
    Peer peer = new Peer(node, api.id, user, !ApiKeys.brokerApis().contains(api));
    ByteBuffer frame =
        Peer.asReceived(
            RequestUtils.serialize(header.data(), header.headerVersion(), request, version));
    node.events().measure(() -> peer.write(frame));
    node.runEvents();
    ByteBuffer bytes = peer.read();
    for (int s = 0; bytes == null; s++) {
      if (peer.isClosedByNode() || s > MAX_WAIT_S) {
        throw new Finding("the administrator gets no response", api.name);
      }
      node.advanceMs(1_000);
      bytes = peer.read();
    }
    peer.disconnect();
    AbstractResponse response = AbstractResponse.parseResponse(bytes, header);
    if (response.errorCounts().containsKey(Errors.UNKNOWN_SERVER_ERROR)) {
      throw new Finding("the administrator gets UNKNOWN_SERVER_ERROR", api.name);
    }
    return response;
  }

  /** The number of samples is bounded, so this bounds a scrape. */
  private static final class LineLimit extends OutputStream {
    private int length;

    @Override
    public void write(int next) {
      length = next == '\n' ? 0 : length + 1;
      if (length > MAX_METRIC_LINE_BYTES) {
        throw new Finding("a scrape is not bounded", "a line exceeds " + MAX_METRIC_LINE_BYTES);
      }
    }
  }
}
