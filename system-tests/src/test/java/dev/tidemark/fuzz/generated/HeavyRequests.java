package dev.tidemark.fuzz.generated;

import dev.tidemark.protocol.field.FilteredField;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.image.TopicsImage;

/** Requests that succeed and cause as much work as their limits allow, for {@link ShardTimes}. */
final class HeavyRequests {
  private static final String TOPIC = "heavy";
  private static final int PARTITIONS = 10_000;
  private static final int CONFIGURED = 10_000;
  private static final int ACLS = 10_000;
  private static final int BROAD_FILTERS = 25;
  private static final String GRANTEE = "User:heavy";

  private static final int RECORDS_PER_BATCH = 100_000;
  private static final int BATCHES = 40;

  private HeavyRequests() {}

  /** {@code user} sends {@code request}. */
  record Heavy(String user, ApiMessage request) {}

  /**
   * Returns the requests by description, in sending order. The node must have the topics t0, t1 and
   * so on. The tenant sends every request that it may, since authorizing a super user searches no
   * ACLs.
   */
  static Map<String, Heavy> all(TopicsImage topics, int run) {
    Map<String, Heavy> all = new LinkedHashMap<>();
    BiConsumer<String, ApiMessage> admin =
        (what, request) -> all.put(what, new Heavy(Administrator.NAME, request));
    BiConsumer<String, ApiMessage> tenant =
        (what, request) -> all.put(what, new Heavy(Administrator.TENANT, request));
    admin.accept("CreateAcls: 10,000", grant());
    tenant.accept("Produce: 40 MB of empty records", produce(topics));
    tenant.accept("Fetch: 20,000 partitions, no records", fetch(topics, BATCHES));
    tenant.accept("Fetch: 20,000 partitions, some with records", fetch(topics, 0));
    tenant.accept("OffsetCommit: 20,000 topics", commit(topics));
    var group = new OffsetFetchRequestData.OffsetFetchRequestGroup().setGroupId("heavy");
    tenant.accept(
        "OffsetFetch: all of those",
        new OffsetFetchRequestData().setGroups(List.of(group.setTopics(null))));
    tenant.accept(
        "DeleteGroups: that group", new DeleteGroupsRequestData().setGroupsNames(List.of("heavy")));
    var metadata = new MetadataRequestData().setIncludeTopicAuthorizedOperations(true);
    tenant.accept("Metadata: all topics", FilteredField.request(metadata.setTopics(null)));
    tenant.accept("DescribeTopicPartitions: all topics", new DescribeTopicPartitionsRequestData());
    tenant.accept("ListGroups: 20,000", new ListGroupsRequestData());
    tenant.accept("ListTransactions: 20,000", new ListTransactionsRequestData());
    tenant.accept(
        "ConsumerGroupHeartbeat: the largest pattern",
        join("pattern").setSubscribedTopicRegex("[a-z]{1000}".repeat(9)));
    admin.accept("DescribeLogDirs: all", new DescribeLogDirsRequestData().setTopics(null));
    admin.accept("ListConfigResources: all", new ListConfigResourcesRequestData());
    admin.accept("ElectLeaders: all", new ElectLeadersRequestData().setTopicPartitions(null));
    admin.accept("ListPartitionReassignments: all", new ListPartitionReassignmentsRequestData());
    admin.accept("AlterConfigs: 10,000 topics", configure(run));
    admin.accept("CreateTopics: 10,000 partitions", create());
    admin.accept("CreatePartitions: 10,000 more", grow());
    var deleted = new DeleteTopicsRequestData.DeleteTopicState().setName(TOPIC);
    admin.accept(
        "DeleteTopics: that topic",
        new DeleteTopicsRequestData().setTimeoutMs(60_000).setTopics(List.of(deleted)));
    admin.accept("DescribeAcls: all", describeAcls());
    admin.accept(
        "DeleteAcls: 10,000 filters by principal",
        revoke(IntStream.range(0, ACLS).mapToObj(i -> "User:" + i).toList()));
    DeleteAclsRequestData broad = revoke(Collections.nCopies(BROAD_FILTERS, GRANTEE));
    broad.filters().forEach(filter -> filter.setHostFilter("other"));
    admin.accept("DeleteAcls: 250,000 comparisons", broad);
    admin.accept("DeleteAcls: one filter that matches 10,000", revoke(List.of(GRANTEE)));
    return all;
  }

  private static ApiMessage produce(TopicsImage topics) {
    SimpleRecord[] records =
        Collections.nCopies(RECORDS_PER_BATCH, new SimpleRecord(VirtualNode.START_MS, new byte[0]))
            .toArray(SimpleRecord[]::new);
    var partition =
        new ProduceRequestData.PartitionProduceData()
            .setRecords(MemoryRecords.withRecords(Compression.NONE, records));
    ProduceRequestData request = new ProduceRequestData().setAcks((short) 1).setTimeoutMs(60_000);
    for (int i = 0; i < BATCHES; i++) {
      request
          .topicData()
          .mustAdd(
              new ProduceRequestData.TopicProduceData()
                  .setTopicId(topics.getTopic("t" + i).id())
                  .setPartitionData(List.of(partition)));
    }
    return request;
  }

  private static ApiMessage fetch(TopicsImage topics, int firstTopic) {
    FetchRequestData request = new FetchRequestData().setMinBytes(1).setMaxWaitMs(500);
    for (int i = firstTopic; i < ShardTimes.TOPICS; i++) {
      var partition = new FetchRequestData.FetchPartition().setPartitionMaxBytes(1 << 20);
      request
          .topics()
          .add(
              new FetchRequestData.FetchTopic()
                  .setTopicId(topics.getTopic("t" + i).id())
                  .setPartitions(List.of(partition)));
    }
    return request;
  }

  /** With this config, the next run's fetches also check that each replica is fresh. */
  private static ApiMessage configure(int run) {
    AlterConfigsRequestData request = new AlterConfigsRequestData();
    for (int i = 0; i < CONFIGURED; i++) {
      var resource =
          new AlterConfigsRequestData.AlterConfigsResource()
              .setResourceType(ConfigResource.Type.TOPIC.id())
              .setResourceName("t" + i);
      resource
          .configs()
          .mustAdd(
              new AlterConfigsRequestData.AlterableConfig()
                  .setName("tidemark.read.max.staleness.ms")
                  .setValue(Long.toString(Duration.ofDays(run).toMillis())));
      request.resources().mustAdd(resource);
    }
    return request;
  }

  private static ApiMessage describeAcls() {
    return new DescribeAclsRequestData()
        .setResourceTypeFilter(ResourceType.ANY.code())
        .setResourceNameFilter(null)
        .setPatternTypeFilter(PatternType.ANY.code())
        .setPrincipalFilter(null)
        .setHostFilter(null)
        .setOperation(AclOperation.ANY.code())
        .setPermissionType(AclPermissionType.ANY.code());
  }

  private static DeleteAclsRequestData revoke(List<String> principals) {
    DeleteAclsRequestData request = new DeleteAclsRequestData();
    for (String principal : principals) {
      request
          .filters()
          .add(
              new DeleteAclsRequestData.DeleteAclsFilter()
                  .setResourceTypeFilter(ResourceType.ANY.code())
                  .setResourceNameFilter(null)
                  .setPatternTypeFilter(PatternType.ANY.code())
                  .setPrincipalFilter(principal)
                  .setHostFilter(null)
                  .setOperation(AclOperation.ANY.code())
                  .setPermissionType(AclPermissionType.ANY.code()));
    }
    return request;
  }

  private static ApiMessage commit(TopicsImage topics) {
    OffsetCommitRequestData request = new OffsetCommitRequestData().setGroupId("heavy");
    var partition = new OffsetCommitRequestData.OffsetCommitRequestPartition();
    for (int i = 0; i < ShardTimes.TOPICS; i++) {
      request
          .topics()
          .add(
              new OffsetCommitRequestData.OffsetCommitRequestTopic()
                  .setTopicId(topics.getTopic("t" + i).id())
                  .setPartitions(List.of(partition)));
    }
    return request;
  }

  private static ConsumerGroupHeartbeatRequestData join(String group) {
    return new ConsumerGroupHeartbeatRequestData()
        .setGroupId(group)
        .setMemberId("member")
        .setRebalanceTimeoutMs(60_000)
        .setTopicPartitions(List.of());
  }

  private static ApiMessage grant() {
    CreateAclsRequestData request = new CreateAclsRequestData();
    for (int i = 0; i < ACLS; i++) {
      request
          .creations()
          .add(
              new CreateAclsRequestData.AclCreation()
                  .setResourceType(ResourceType.TOPIC.code())
                  .setResourceName("t" + i)
                  .setResourcePatternType(PatternType.LITERAL.code())
                  .setPrincipal(GRANTEE)
                  .setHost("*")
                  .setOperation(AclOperation.READ.code())
                  .setPermissionType(AclPermissionType.ALLOW.code()));
    }
    return request;
  }

  private static ApiMessage create() {
    CreateTopicsRequestData request = new CreateTopicsRequestData().setTimeoutMs(60_000);
    request
        .topics()
        .mustAdd(
            new CreateTopicsRequestData.CreatableTopic()
                .setName(TOPIC)
                .setNumPartitions(PARTITIONS)
                .setReplicationFactor((short) 1));
    return request;
  }

  private static ApiMessage grow() {
    CreatePartitionsRequestData request = new CreatePartitionsRequestData().setTimeoutMs(60_000);
    request
        .topics()
        .mustAdd(
            new CreatePartitionsRequestData.CreatePartitionsTopic()
                .setName(TOPIC)
                .setCount(2 * PARTITIONS)
                .setAssignments(null));
    return request;
  }
}
