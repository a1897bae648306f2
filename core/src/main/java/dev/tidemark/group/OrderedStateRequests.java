package dev.tidemark.group;

import dev.tidemark.protocol.field.PrivateField;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DeleteShareGroupStateRequestData;
import org.apache.kafka.common.message.DeleteShareGroupStateRequestData.DeleteStateData;
import org.apache.kafka.common.message.DeleteShareGroupStateResponseData;
import org.apache.kafka.common.message.DeleteShareGroupStateResponseData.DeleteStateResult;
import org.apache.kafka.common.message.InitializeShareGroupStateRequestData;
import org.apache.kafka.common.message.InitializeShareGroupStateRequestData.InitializeStateData;
import org.apache.kafka.common.message.InitializeShareGroupStateResponseData;
import org.apache.kafka.common.message.InitializeShareGroupStateResponseData.InitializeStateResult;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryRequestData.ReadStateSummaryData;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData.WriteStateData;
import org.apache.kafka.common.message.WriteShareGroupStateResponseData;
import org.apache.kafka.common.message.WriteShareGroupStateResponseData.WriteStateResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.coordinator.common.runtime.CoordinatorOperationExceptionHelper;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRuntime;
import org.apache.kafka.coordinator.share.ShareCoordinatorService;
import org.apache.kafka.coordinator.share.ShareCoordinatorShard;
import org.apache.kafka.server.share.SharePartitionKey;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Initializes and deletes share state, unless the request is a late copy. One that has timed out
 * can still arrive, and Kafka's coordinator would then discard the progress since. Writes also pass
 * here, because Kafka's service drops their tagged fields.
 */
final class OrderedStateRequests {
  private static final Logger LOG = LoggerFactory.getLogger(OrderedStateRequests.class);

  private final ShareCoordinatorService service;
  private final CoordinatorRuntime<ShareCoordinatorShard, CoordinatorRecord> runtime;

  OrderedStateRequests(
      ShareCoordinatorService service,
      CoordinatorRuntime<ShareCoordinatorShard, CoordinatorRecord> runtime) {
    this.service = service;
    this.runtime = runtime;
  }

  CompletableFuture<InitializeShareGroupStateResponseData> initialize(
      InitializeShareGroupStateRequestData request) {
    var response = new InitializeShareGroupStateResponseData();
    List<CompletableFuture<?>> all = new ArrayList<>();
    for (var topic : request.topics()) {
      var ofTopic = new InitializeStateResult().setTopicId(topic.topicId());
      response.results().add(ofTopic);
      for (var partition : topic.partitions()) {
        var result =
            new InitializeShareGroupStateResponseData.PartitionResult()
                .setPartition(partition.partition());
        ofTopic.partitions().add(result);
        var one =
            new InitializeShareGroupStateRequestData()
                .setGroupId(request.groupId())
                .setTopics(
                    List.of(
                        new InitializeStateData()
                            .setTopicId(topic.topicId())
                            .setPartitions(List.of(partition))));
        all.add(
            change(
                    "initialize-share-group-state",
                    SharePartitionKey.getInstance(
                        request.groupId(), topic.topicId(), partition.partition()),
                    stored ->
                        stored > 0 && stored == partition.stateEpoch(), // Kafka rejects a lower one
                    shard -> {
                      var done = shard.initializeState(one);
                      var only = done.response().results().get(0).partitions().get(0);
                      return new CoordinatorResult<>(
                          done.records(), new ApiError(only.errorCode(), only.errorMessage()));
                    })
                .thenAccept(error ->
                    result.setErrorCode(error.error().code()).setErrorMessage(error.message())));
      }
    }
    return CompletableFuture.allOf(all.toArray(CompletableFuture[]::new))
        .thenApply(done -> response);
  }

  CompletableFuture<DeleteShareGroupStateResponseData> delete(
      DeleteShareGroupStateRequestData request) {
    var response = new DeleteShareGroupStateResponseData();
    List<CompletableFuture<?>> all = new ArrayList<>();
    for (var topic : request.topics()) {
      var ofTopic = new DeleteStateResult().setTopicId(topic.topicId());
      response.results().add(ofTopic);
      for (var partition : topic.partitions()) {
        var result =
            new DeleteShareGroupStateResponseData.PartitionResult()
                .setPartition(partition.partition());
        ofTopic.partitions().add(result);
        var one =
            new DeleteShareGroupStateRequestData()
                .setGroupId(request.groupId())
                .setTopics(
                    List.of(
                        new DeleteStateData()
                            .setTopicId(topic.topicId())
                            .setPartitions(List.of(partition))));
        all.add(
            change(
                    "delete-share-group-state",
                    SharePartitionKey.getInstance(
                        request.groupId(), topic.topicId(), partition.partition()),
                    stored -> stored > PrivateField.STATE_EPOCH.longIn(partition, Long.MAX_VALUE),
                    shard -> {
                      var done = shard.deleteState(one);
                      var only = done.response().results().get(0).partitions().get(0);
                      return new CoordinatorResult<>(
                          done.records(), new ApiError(only.errorCode(), only.errorMessage()));
                    })
                .thenAccept(error ->
                    result.setErrorCode(error.error().code()).setErrorMessage(error.message())));
      }
    }
    return CompletableFuture.allOf(all.toArray(CompletableFuture[]::new))
        .thenApply(done -> response);
  }

  CompletableFuture<WriteShareGroupStateResponseData> write(
      WriteShareGroupStateRequestData request) {
    var response = new WriteShareGroupStateResponseData();
    List<CompletableFuture<?>> all = new ArrayList<>();
    for (var topic : request.topics()) {
      var ofTopic = new WriteStateResult().setTopicId(topic.topicId());
      response.results().add(ofTopic);
      for (var partition : topic.partitions()) {
        var result =
            new WriteShareGroupStateResponseData.PartitionResult()
                .setPartition(partition.partition());
        ofTopic.partitions().add(result);
        var key =
            SharePartitionKey.getInstance(
                request.groupId(), topic.topicId(), partition.partition());
        all.add(
            write(key, partition)
                .thenAccept(error ->
                    result.setErrorCode(error.error().code()).setErrorMessage(error.message())));
      }
    }
    return CompletableFuture.allOf(all.toArray(CompletableFuture[]::new))
        .thenApply(done -> response);
  }

  private CompletableFuture<ApiError> write(
      SharePartitionKey key, WriteShareGroupStateRequestData.PartitionData partition) {
    // Kafka's coordinator may store such a batch, and then throws whenever it merges the state.
    for (var batch : partition.stateBatches()) {
      if (batch.firstOffset() < 0
          || batch.lastOffset() < batch.firstOffset()
          || batch.lastOffset() == Long.MAX_VALUE) {
        return CompletableFuture.completedFuture(
            new ApiError(
                Errors.INVALID_REQUEST,
                "The offsets %d to %d of a state batch are not a valid range."
                    .formatted(batch.firstOffset(), batch.lastOffset())));
      }
    }
    var topic = new WriteStateData().setTopicId(key.topicId()).setPartitions(List.of(partition));
    var one =
        new WriteShareGroupStateRequestData().setGroupId(key.groupId()).setTopics(List.of(topic));
    return schedule(
        "write-share-group-state",
        key,
        shard -> {
          var done = shard.writeState(one);
          var only = done.response().results().get(0).partitions().get(0);
          return new CoordinatorResult<>(
              done.records(), new ApiError(only.errorCode(), only.errorMessage()));
        });
  }

  /** Succeeds without running {@code operation} if the stored state epoch shows that it is late. */
  private CompletableFuture<ApiError> change(
      String name,
      SharePartitionKey key,
      IntPredicate isLate,
      CoordinatorRuntime.CoordinatorWriteOperation<
              ShareCoordinatorShard, ApiError, CoordinatorRecord>
          operation) {
    return schedule(
        name,
        key,
        shard ->
            isLate.test(storedEpoch(shard, key))
                ? new CoordinatorResult<>(List.of(), ApiError.NONE)
                : operation.generateRecordsAndResult(shard));
  }

  private CompletableFuture<ApiError> schedule(
      String name,
      SharePartitionKey key,
      CoordinatorRuntime.CoordinatorWriteOperation<
              ShareCoordinatorShard, ApiError, CoordinatorRecord>
          operation) {
    return runtime
        .scheduleWriteOperation(
            name,
            new TopicPartition(Topic.SHARE_GROUP_STATE_TOPIC_NAME, service.partitionFor(key)),
            operation)
        .exceptionally(failure ->
            CoordinatorOperationExceptionHelper.handleOperationException(
                name, key, failure, ApiError::new, LOG));
  }

  private static int storedEpoch(ShareCoordinatorShard shard, SharePartitionKey key) {
    var partition =
        new ReadShareGroupStateSummaryRequestData.PartitionData().setPartition(key.partition());
    var query =
        new ReadShareGroupStateSummaryRequestData()
            .setGroupId(key.groupId())
            .setTopics(
                List.of(
                    new ReadStateSummaryData()
                        .setTopicId(key.topicId())
                        .setPartitions(List.of(partition))));
    return shard
        .readStateSummary(query)
        .response()
        .results()
        .get(0)
        .partitions()
        .get(0)
        .stateEpoch();
  }
}
