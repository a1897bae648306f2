package dev.tidemark.api;

import dev.tidemark.network.Request;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupStateRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.InitializeShareGroupStateRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupTopologyDescriptionUpdateRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData;
import org.apache.kafka.common.requests.OffsetFetchRequest;
import org.apache.kafka.server.share.SharePartitionKey;
import org.jspecify.annotations.Nullable;

/**
 * The groups, transactional ids or share partitions that a request to a coordinator names.
 *
 * @param topic the coordinator's topic
 * @param keys null if the request concerns all keys
 */
record CoordinatorKeys(String topic, @Nullable List<String> keys) {
  static CoordinatorKeys of(Request request) {
    return switch (request.api()) {
      case JOIN_GROUP -> group(request.data(JoinGroupRequestData.class).groupId());
      case SYNC_GROUP -> group(request.data(SyncGroupRequestData.class).groupId());
      case HEARTBEAT -> group(request.data(HeartbeatRequestData.class).groupId());
      case LEAVE_GROUP -> group(request.data(LeaveGroupRequestData.class).groupId());
      case OFFSET_COMMIT -> group(request.data(OffsetCommitRequestData.class).groupId());
      case TXN_OFFSET_COMMIT -> group(request.data(TxnOffsetCommitRequestData.class).groupId());
      case OFFSET_DELETE -> group(request.data(OffsetDeleteRequestData.class).groupId());
      case CONSUMER_GROUP_HEARTBEAT ->
          group(request.data(ConsumerGroupHeartbeatRequestData.class).groupId());
      case SHARE_GROUP_HEARTBEAT ->
          group(request.data(ShareGroupHeartbeatRequestData.class).groupId());
      case STREAMS_GROUP_HEARTBEAT ->
          group(request.data(StreamsGroupHeartbeatRequestData.class).groupId());
      case STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE ->
          group(request.data(StreamsGroupTopologyDescriptionUpdateRequestData.class).groupId());
      case ALTER_SHARE_GROUP_OFFSETS ->
          group(request.data(AlterShareGroupOffsetsRequestData.class).groupId());
      case DELETE_SHARE_GROUP_OFFSETS ->
          group(request.data(DeleteShareGroupOffsetsRequestData.class).groupId());

      case OFFSET_FETCH ->
          groups(
              ((OffsetFetchRequest) request.body())
                  .groups().stream().map(one -> one.groupId()).toList());
      case DESCRIBE_GROUPS -> groups(request.data(DescribeGroupsRequestData.class).groups());
      case DELETE_GROUPS -> groups(request.data(DeleteGroupsRequestData.class).groupsNames());
      case CONSUMER_GROUP_DESCRIBE ->
          groups(request.data(ConsumerGroupDescribeRequestData.class).groupIds());
      case SHARE_GROUP_DESCRIBE ->
          groups(request.data(ShareGroupDescribeRequestData.class).groupIds());
      case STREAMS_GROUP_DESCRIBE ->
          groups(request.data(StreamsGroupDescribeRequestData.class).groupIds());
      case DESCRIBE_SHARE_GROUP_OFFSETS ->
          groups(
              request.data(DescribeShareGroupOffsetsRequestData.class).groups().stream()
                  .map(one -> one.groupId())
                  .toList());
      case LIST_GROUPS -> groups(null);
      case DESCRIBE_TRANSACTIONS ->
          transactions(request.data(DescribeTransactionsRequestData.class).transactionalIds());
      case LIST_TRANSACTIONS -> transactions(null);
      // The transaction coordinator proves each id itself, so that one cannot fail a whole batch.
      case ADD_PARTITIONS_TO_TXN, ADD_OFFSETS_TO_TXN, END_TXN -> transactions(List.of());
      case READ_SHARE_GROUP_STATE -> {
        var data = request.data(ReadShareGroupStateRequestData.class);
        yield shares(
            data.groupId(),
            data.topics(),
            topic -> topic.topicId(),
            topic -> topic.partitions().stream().map(one -> one.partition()));
      }
      case READ_SHARE_GROUP_STATE_SUMMARY -> {
        var data = request.data(ReadShareGroupStateSummaryRequestData.class);
        yield shares(
            data.groupId(),
            data.topics(),
            topic -> topic.topicId(),
            topic -> topic.partitions().stream().map(one -> one.partition()));
      }
      case WRITE_SHARE_GROUP_STATE -> {
        var data = request.data(WriteShareGroupStateRequestData.class);
        yield shares(
            data.groupId(),
            data.topics(),
            topic -> topic.topicId(),
            topic -> topic.partitions().stream().map(one -> one.partition()));
      }
      case INITIALIZE_SHARE_GROUP_STATE -> {
        var data = request.data(InitializeShareGroupStateRequestData.class);
        yield shares(
            data.groupId(),
            data.topics(),
            topic -> topic.topicId(),
            topic -> topic.partitions().stream().map(one -> one.partition()));
      }
      case DELETE_SHARE_GROUP_STATE -> {
        var data = request.data(DeleteShareGroupStateRequestData.class);
        yield shares(
            data.groupId(),
            data.topics(),
            topic -> topic.topicId(),
            topic -> topic.partitions().stream().map(one -> one.partition()));
      }

      default -> throw new IllegalArgumentException(request.api() + " has no coordinator");
    };
  }

  private static CoordinatorKeys group(String id) {
    return groups(List.of(id));
  }

  private static CoordinatorKeys groups(@Nullable List<String> ids) {
    return new CoordinatorKeys(Topic.GROUP_METADATA_TOPIC_NAME, ids);
  }

  private static CoordinatorKeys transactions(@Nullable List<String> ids) {
    return new CoordinatorKeys(Topic.TRANSACTION_STATE_TOPIC_NAME, ids);
  }

  private static <T> CoordinatorKeys shares(
      String group,
      Collection<T> topics,
      Function<T, Uuid> topicId,
      Function<T, Stream<Integer>> partitions) {
    List<String> keys = new ArrayList<>();
    for (T topic : topics) {
      partitions
          .apply(topic)
          .forEach(index ->
              keys.add(SharePartitionKey.asCoordinatorKey(group, topicId.apply(topic), index)));
    }
    return new CoordinatorKeys(Topic.SHARE_GROUP_STATE_TOPIC_NAME, keys);
  }
}
