package dev.tidemark.fuzz.generated;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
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
  private static final int ACLS = 10_000;
  private static final String GRANTEE = "User:heavy";

  /** They fit the default max.message.bytes. */
  private static final int OFFSETS = 12_000;

  private static final int RECORDS_PER_BATCH = 100_000;
  private static final int BATCHES = 40;

  private HeavyRequests() {}

  /** By what they do, in the order to send them. The node has the topics t0, t1 and so on. */
  static Map<String, ApiMessage> all(TopicsImage topics) {
    Map<String, ApiMessage> all = new LinkedHashMap<>();
    all.put("Produce: 40 MB of empty records", produce(topics));
    all.put("OffsetCommit: 12,000 topics", commit(topics));
    all.put("ConsumerGroupHeartbeat: the largest pattern", subscribe("[a-z]{1000}".repeat(9)));
    all.put("CreateTopics: 10,000 partitions", create());
    all.put("CreatePartitions: 10,000 more", grow());
    var deleted = new DeleteTopicsRequestData.DeleteTopicState().setName(TOPIC);
    all.put(
        "DeleteTopics: that topic",
        new DeleteTopicsRequestData().setTimeoutMs(60_000).setTopics(List.of(deleted)));
    all.put("CreateAcls: 10,000", grant());
    var filter = new DeleteAclsRequestData.DeleteAclsFilter().setPrincipalFilter(GRANTEE);
    filter.setResourceNameFilter(null).setHostFilter(null);
    filter
        .setResourceTypeFilter(ResourceType.ANY.code())
        .setPatternTypeFilter(PatternType.ANY.code());
    filter.setOperation(AclOperation.ANY.code()).setPermissionType(AclPermissionType.ANY.code());
    all.put("DeleteAcls: those", new DeleteAclsRequestData().setFilters(List.of(filter)));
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

  private static ApiMessage commit(TopicsImage topics) {
    OffsetCommitRequestData request = new OffsetCommitRequestData().setGroupId("heavy");
    var partition = new OffsetCommitRequestData.OffsetCommitRequestPartition();
    for (int i = 0; i < OFFSETS; i++) {
      request
          .topics()
          .add(
              new OffsetCommitRequestData.OffsetCommitRequestTopic()
                  .setTopicId(topics.getTopic("t" + i).id())
                  .setPartitions(List.of(partition)));
    }
    return request;
  }

  private static ApiMessage subscribe(String pattern) {
    return new ConsumerGroupHeartbeatRequestData()
        .setGroupId("pattern")
        .setMemberId("member")
        .setRebalanceTimeoutMs(60_000)
        .setSubscribedTopicRegex(pattern)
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
