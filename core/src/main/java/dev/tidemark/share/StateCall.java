package dev.tidemark.share;

import dev.tidemark.log.epoch.EpochHistory;
import dev.tidemark.protocol.field.PrivateField;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DeleteShareGroupStateRequestData;
import org.apache.kafka.common.message.DeleteShareGroupStateResponseData;
import org.apache.kafka.common.message.InitializeShareGroupStateRequestData;
import org.apache.kafka.common.message.InitializeShareGroupStateResponseData;
import org.apache.kafka.common.message.ReadShareGroupStateRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateResponseData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryResponseData;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData;
import org.apache.kafka.common.message.WriteShareGroupStateResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.server.share.SharePartitionKey;
import org.apache.kafka.server.share.persister.DeleteShareGroupStateResult;
import org.apache.kafka.server.share.persister.InitializeShareGroupStateResult;
import org.apache.kafka.server.share.persister.PartitionData;
import org.apache.kafka.server.share.persister.PersisterStateBatch;
import org.apache.kafka.server.share.persister.ReadShareGroupStateResult;
import org.apache.kafka.server.share.persister.ReadShareGroupStateSummaryResult;
import org.apache.kafka.server.share.persister.TopicData;
import org.apache.kafka.server.share.persister.WriteShareGroupStateResult;
import org.jspecify.annotations.Nullable;

/**
 * A request to the share coordinator about one group in one partition. Kafka's {@link
 * PartitionData} has the fields of all five APIs, and serves as both argument and result.
 *
 * @param history of the leader's log, in a read or a write
 */
record StateCall(
    Api api, String group, Uuid topicId, PartitionData data, @Nullable EpochHistory history) {
  StateCall(Api api, String group, Uuid topicId, PartitionData data) {
    this(api, group, topicId, data, null);
  }

  enum Api {
    INITIALIZE,
    READ,
    WRITE,
    DELETE,
    SUMMARY
  }

  /** The key that decides the coordinator. */
  String key() {
    return SharePartitionKey.asCoordinatorKey(group, topicId, data.partition());
  }

  /** Another call about the same group and partition. */
  StateCall as(Api other, int stateEpoch, long startOffset) {
    return new StateCall(
        other,
        group,
        topicId,
        new PartitionData(
            data.partition(), stateEpoch, startOffset, 0, Errors.NONE.code(), null, 0, List.of()));
  }

  /** A read is checked against the whole log, and a write stores only its committed end. */
  StateCall about(EpochHistory log) {
    return switch (api) {
      case READ -> new StateCall(api, group, topicId, data, log);
      case WRITE -> new StateCall(api, group, topicId, data, log.committed());
      case INITIALIZE, DELETE, SUMMARY -> this;
    };
  }

  PartitionData succeeded() {
    return as(api, 0, -1).data;
  }

  PartitionData failed(Errors error, String message) {
    return new PartitionData(data.partition(), 0, -1, -1, error.code(), message, 0, List.of());
  }

  /** Whether the result may be different later. A coordinator may not know a new topic yet. */
  boolean isRetriable(PartitionData result, MetadataImage image) {
    return switch (Errors.forCode(result.errorCode())) {
      case NOT_COORDINATOR,
          COORDINATOR_NOT_AVAILABLE,
          COORDINATOR_LOAD_IN_PROGRESS,
          CLUSTER_AUTHORIZATION_FAILED ->
          true;
      case UNKNOWN_TOPIC_OR_PARTITION -> {
        TopicImage topic = image.topics().getTopic(topicId);
        yield topic != null && topic.partitions().containsKey(data.partition());
      }
      default -> false;
    };
  }

  /** Builds one request from calls with the same API and group. */
  static ApiMessage request(List<StateCall> calls) {
    String group = calls.get(0).group;
    return switch (calls.get(0).api) {
      case INITIALIZE ->
          new InitializeShareGroupStateRequestData()
              .setGroupId(group)
              .setTopics(
                  topics(
                      calls,
                      one ->
                          new InitializeShareGroupStateRequestData.PartitionData()
                              .setPartition(one.partition())
                              .setStateEpoch(one.stateEpoch())
                              .setStartOffset(one.startOffset()),
                      (id, partitions) ->
                          new InitializeShareGroupStateRequestData.InitializeStateData()
                              .setTopicId(id)
                              .setPartitions(partitions)));
      case READ ->
          new ReadShareGroupStateRequestData()
              .setGroupId(group)
              .setTopics(
                  topics(
                      calls,
                      one ->
                          new ReadShareGroupStateRequestData.PartitionData()
                              .setPartition(one.partition())
                              .setLeaderEpoch(one.leaderEpoch()),
                      (id, partitions) ->
                          new ReadShareGroupStateRequestData.ReadStateData()
                              .setTopicId(id)
                              .setPartitions(partitions)));
      case WRITE ->
          new WriteShareGroupStateRequestData()
              .setGroupId(group)
              .setTopics(
                  topics(
                      calls,
                      one ->
                          new WriteShareGroupStateRequestData.PartitionData()
                              .setPartition(one.partition())
                              .setStateEpoch(one.stateEpoch())
                              .setLeaderEpoch(one.leaderEpoch())
                              .setStartOffset(one.startOffset())
                              .setDeliveryCompleteCount(one.deliveryCompleteCount())
                              .setStateBatches(
                                  one.stateBatches().stream().map(StateCall::toWire).toList()),
                      (id, partitions) ->
                          new WriteShareGroupStateRequestData.WriteStateData()
                              .setTopicId(id)
                              .setPartitions(partitions)));
      case DELETE ->
          new DeleteShareGroupStateRequestData()
              .setGroupId(group)
              .setTopics(
                  topics(
                      calls,
                      StateCall::toDeletion,
                      (id, partitions) ->
                          new DeleteShareGroupStateRequestData.DeleteStateData()
                              .setTopicId(id)
                              .setPartitions(partitions)));
      case SUMMARY ->
          new ReadShareGroupStateSummaryRequestData()
              .setGroupId(group)
              .setTopics(
                  topics(
                      calls,
                      one ->
                          new ReadShareGroupStateSummaryRequestData.PartitionData()
                              .setPartition(one.partition()),
                      (id, partitions) ->
                          new ReadShareGroupStateSummaryRequestData.ReadStateSummaryData()
                              .setTopicId(id)
                              .setPartitions(partitions)));
    };
  }

  private static <P extends Message, T> List<T> topics(
      List<StateCall> calls,
      Function<PartitionData, P> partition,
      BiFunction<Uuid, List<P>, T> topic) {
    Map<Uuid, List<P>> byTopic = new LinkedHashMap<>();
    for (StateCall call : calls) {
      P struct = partition.apply(call.data);
      byTopic
          .computeIfAbsent(call.topicId, id -> new ArrayList<>())
          .add(call.history == null ? struct : call.history.addTo(struct));
    }
    return byTopic.entrySet().stream()
        .map(one -> topic.apply(one.getKey(), one.getValue()))
        .toList();
  }

  private static DeleteShareGroupStateRequestData.PartitionData toDeletion(PartitionData one) {
    var deletion =
        new DeleteShareGroupStateRequestData.PartitionData().setPartition(one.partition());
    PrivateField.STATE_EPOCH.putLong(deletion, one.stateEpoch());
    return deletion;
  }

  private static WriteShareGroupStateRequestData.StateBatch toWire(PersisterStateBatch batch) {
    return new WriteShareGroupStateRequestData.StateBatch()
        .setFirstOffset(batch.firstOffset())
        .setLastOffset(batch.lastOffset())
        .setDeliveryState(batch.deliveryState())
        .setDeliveryCount(batch.deliveryCount());
  }

  /** Returns the result of each call of the request that {@code response} belongs to. */
  static Function<StateCall, PartitionData> results(Api api, ApiMessage response) {
    List<? extends TopicData<?>> topics =
        switch (api) {
          case INITIALIZE ->
              InitializeShareGroupStateResult.from((InitializeShareGroupStateResponseData) response)
                  .topicsData();
          case READ ->
              ReadShareGroupStateResult.from((ReadShareGroupStateResponseData) response)
                  .topicsData();
          case WRITE ->
              WriteShareGroupStateResult.from((WriteShareGroupStateResponseData) response)
                  .topicsData();
          case DELETE ->
              DeleteShareGroupStateResult.from((DeleteShareGroupStateResponseData) response)
                  .topicsData();
          case SUMMARY ->
              ReadShareGroupStateSummaryResult.from(
                      (ReadShareGroupStateSummaryResponseData) response)
                  .topicsData();
        };
    Map<Map.Entry<Uuid, Integer>, PartitionData> found = new HashMap<>();
    for (TopicData<?> topic : topics) {
      for (Object one : topic.partitions()) {
        PartitionData result = (PartitionData) one;
        found.put(Map.entry(topic.topicId(), result.partition()), result);
      }
    }
    return call ->
        found.getOrDefault(
            Map.entry(call.topicId, call.data.partition()),
            call.failed(Errors.INVALID_REQUEST, "The share coordinator returned no result."));
  }
}
