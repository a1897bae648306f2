package dev.tidemark.api.access;

import dev.tidemark.acl.Permissions;
import dev.tidemark.api.Topologies;
import dev.tidemark.network.AccessRule;
import dev.tidemark.network.Request;
import dev.tidemark.protocol.field.FilteredField;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * The access rules of the APIs that need more than a single permission on the cluster, as in
 * Kafka's broker and controller. This is an enum so that a node without an authorizer loads none of
 * their code.
 */
public enum ApiRule implements AccessRule.OnManyTopics {
  PRODUCE,
  /**
   * Consumers are authorized by the handler, since only the handler knows the partitions of a fetch
   * session.
   */
  FETCH,
  LIST_OFFSETS,
  OFFSET_FOR_LEADER_EPOCH,
  DELETE_RECORDS,
  DESCRIBE_PRODUCERS,
  METADATA,
  DESCRIBE_TOPIC_PARTITIONS,
  DESCRIBE_BROKERS,
  DESCRIBE_CONTROLLERS,
  FIND_COORDINATOR,
  /** JoinGroup, SyncGroup, Heartbeat, LeaveGroup and StreamsGroupTopologyDescriptionUpdate. */
  GROUP_MEMBER,
  CONSUMER_GROUP_HEARTBEAT,
  LIST_GROUPS,
  DESCRIBE_GROUPS,
  CONSUMER_GROUP_DESCRIBE,
  DELETE_GROUPS,
  OFFSET_COMMIT,
  TXN_OFFSET_COMMIT,
  OFFSET_FETCH,
  OFFSET_DELETE,
  SHARE_GROUP_HEARTBEAT,
  SHARE_GROUP_DESCRIBE,
  /** ShareFetch and ShareAcknowledge. The handler checks the topics, which may be in a session. */
  SHARE_SESSION,
  DESCRIBE_SHARE_GROUP_OFFSETS,
  ALTER_SHARE_GROUP_OFFSETS,
  DELETE_SHARE_GROUP_OFFSETS,
  STREAMS_GROUP_HEARTBEAT,
  STREAMS_GROUP_DESCRIBE,
  INIT_PRODUCER_ID,
  ADD_PARTITIONS_TO_TXN,
  ADD_OFFSETS_TO_TXN,
  END_TXN,
  WRITE_TXN_MARKERS,
  DESCRIBE_TRANSACTIONS,
  LIST_TRANSACTIONS,
  CREATE_TOPICS,
  DELETE_TOPICS,
  CREATE_PARTITIONS,
  DESCRIBE_CONFIGS,
  ALTER_CONFIGS,
  INCREMENTAL_ALTER_CONFIGS,
  DESCRIBE_LOG_DIRS,
  ALTER_REPLICA_LOG_DIRS;

  @Override
  public Collection<String> topicsToDescribe(Request request, Permissions caller) {
    ApiMessage data = request.body().data();
    if (data instanceof ConsumerGroupHeartbeatRequestData heartbeat) {
      return Objects.requireNonNullElse(heartbeat.subscribedTopicNames(), List.of());
    }
    if (data instanceof ShareGroupHeartbeatRequestData heartbeat) {
      return Objects.requireNonNullElse(heartbeat.subscribedTopicNames(), List.of());
    }
    if (data instanceof StreamsGroupHeartbeatRequestData heartbeat
        && heartbeat.topology() != null) {
      return Topologies.topicsOf(heartbeat.topology());
    }
    if (data instanceof DescribeTopicPartitionsRequestData page && !page.topics().isEmpty()) {
      return Filter.map(page.topics(), topic -> topic.name());
    }
    boolean checksAll =
        this == DESCRIBE_TOPIC_PARTITIONS || (this == METADATA && FilteredField.isRequested(data));
    return checksAll ? caller.topics().topicsByName().keySet() : List.of();
  }

  @Override
  public boolean admit(Request request, Permissions caller) {
    return switch (this) {
      case PRODUCE -> RecordRules.produce(request, caller);
      case FETCH -> RecordRules.fetch(request, caller);
      case LIST_OFFSETS -> RecordRules.listOffsets(request, caller);
      case OFFSET_FOR_LEADER_EPOCH -> RecordRules.offsetForLeaderEpoch(request, caller);
      case DELETE_RECORDS -> RecordRules.deleteRecords(request, caller);
      case DESCRIBE_PRODUCERS -> RecordRules.describeProducers(request, caller);
      case METADATA -> DiscoveryRules.metadata(request, caller);
      case DESCRIBE_TOPIC_PARTITIONS -> DiscoveryRules.describeTopicPartitions(request, caller);
      case DESCRIBE_BROKERS -> DiscoveryRules.describeBrokers(request, caller);
      case DESCRIBE_CONTROLLERS -> DiscoveryRules.describeControllers(request, caller);
      case FIND_COORDINATOR -> DiscoveryRules.findCoordinator(request, caller);
      case GROUP_MEMBER -> GroupRules.member(request, caller);
      case CONSUMER_GROUP_HEARTBEAT -> GroupRules.consumerGroupHeartbeat(request, caller);
      case LIST_GROUPS -> GroupRules.list(request, caller);
      case DESCRIBE_GROUPS -> GroupRules.describe(request, caller);
      case CONSUMER_GROUP_DESCRIBE -> GroupRules.describeConsumerGroups(request, caller);
      case DELETE_GROUPS -> GroupRules.delete(request, caller);
      case OFFSET_COMMIT -> OffsetRules.commit(request, caller);
      case TXN_OFFSET_COMMIT -> OffsetRules.commitInTransaction(request, caller);
      case OFFSET_FETCH -> OffsetRules.fetch(request, caller);
      case OFFSET_DELETE -> OffsetRules.delete(request, caller);
      case SHARE_GROUP_HEARTBEAT -> ShareRules.heartbeat(request, caller);
      case SHARE_GROUP_DESCRIBE -> ShareRules.describe(request, caller);
      case SHARE_SESSION -> ShareRules.session(request, caller);
      case DESCRIBE_SHARE_GROUP_OFFSETS -> ShareRules.describeOffsets(request, caller);
      case ALTER_SHARE_GROUP_OFFSETS -> ShareRules.alterOffsets(request, caller);
      case DELETE_SHARE_GROUP_OFFSETS -> ShareRules.deleteOffsets(request, caller);
      case STREAMS_GROUP_HEARTBEAT -> StreamsRules.heartbeat(request, caller);
      case STREAMS_GROUP_DESCRIBE -> StreamsRules.describe(request, caller);
      case INIT_PRODUCER_ID -> TxnRules.initProducerId(request, caller);
      case ADD_PARTITIONS_TO_TXN -> TxnRules.addPartitions(request, caller);
      case ADD_OFFSETS_TO_TXN -> TxnRules.addOffsets(request, caller);
      case END_TXN -> TxnRules.end(request, caller);
      case WRITE_TXN_MARKERS -> TxnRules.writeMarkers(request, caller);
      case DESCRIBE_TRANSACTIONS -> TxnRules.describe(request, caller);
      case LIST_TRANSACTIONS -> TxnRules.list(request, caller);
      case CREATE_TOPICS -> TopicRules.create(request, caller);
      case DELETE_TOPICS -> TopicRules.delete(request, caller);
      case CREATE_PARTITIONS -> TopicRules.createPartitions(request, caller);
      case DESCRIBE_CONFIGS -> ConfigAccessRules.describe(request, caller);
      case ALTER_CONFIGS -> ConfigAccessRules.alter(request, caller);
      case INCREMENTAL_ALTER_CONFIGS -> ConfigAccessRules.alterIncrementally(request, caller);
      case DESCRIBE_LOG_DIRS -> LogDirRules.describe(request, caller);
      case ALTER_REPLICA_LOG_DIRS -> LogDirRules.alter(request, caller);
    };
  }
}
