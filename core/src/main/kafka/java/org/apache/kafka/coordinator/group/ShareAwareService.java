package org.apache.kafka.coordinator.group;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRuntime;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.share.persister.GroupTopicPartitionData;
import org.apache.kafka.server.share.persister.InitializeShareGroupStateParameters;
import org.apache.kafka.server.share.persister.PartitionFactory;
import org.apache.kafka.server.share.persister.PartitionStateData;
import org.apache.kafka.server.share.persister.TopicData;
import org.jspecify.annotations.NullMarked;

/** Kafka's group coordinator, with three corrections to how it initializes share partitions. */
@NullMarked
final class ShareAwareService extends GroupCoordinatorService {
  private static final long MIN_CLOCK_STEP_MS = 10_000;

  private final CoordinatorRuntime<GroupCoordinatorShard, CoordinatorRecord> runtime;
  private final Time time;

  /** By partition: the most that the wall clock has been ahead of the monotonic one. */
  private final Map<Integer, Long> clockLeadsMs = new ConcurrentHashMap<>();

  ShareAwareService(
      LogContext logContext,
      GroupCoordinatorConfig config,
      CoordinatorRuntime<GroupCoordinatorShard, CoordinatorRecord> runtime,
      GroupConfigManager groupConfigs,
      ShardGroupCoordinator.Environment environment,
      ShardGroupCoordinator.Ports ports) {
    super(
        logContext,
        config,
        runtime,
        environment.metrics(),
        groupConfigs,
        ports.persister(),
        environment.timer(),
        ports.partitionMetadata(),
        Optional.empty(),
        environment.time());
    this.runtime = runtime;
    this.time = environment.time();
  }

  private long clockLeadMs() {
    return time.milliseconds() - time.hiResClockMs();
  }

  @Override
  public void onElection(int partition, int leaderEpoch) {
    clockLeadsMs.put(partition, clockLeadMs());
    super.onElection(partition, leaderEpoch);
  }

  @Override
  public void shutdown() {
    clockLeadsMs.clear(); // partitionFor throws from now on
    super.shutdown();
  }

  /**
   * Kafka repeats a lost initialization after an interval on the wall clock. If that clock has been
   * set back, the group would have no partitions until it has caught up again.
   */
  @Override
  public CompletableFuture<ShareGroupHeartbeatResponseData> shareGroupHeartbeat(
      AuthorizableRequestContext context, ShareGroupHeartbeatRequestData request) {
    if (!clockLeadsMs.isEmpty() && request.groupId() != null) {
      int partition = partitionFor(request.groupId());
      long leadMs = clockLeadMs();
      if (clockLeadsMs.merge(partition, leadMs, Math::max) - leadMs > MIN_CLOCK_STEP_MS) {
        var _ =
            runtime.scheduleReadOperation(
                "follow-clock",
                new TopicPartition(Topic.GROUP_METADATA_TOPIC_NAME, partition),
                (shard, offset) -> {
                  ShardInternals.limitInitializationTimes(shard, time.milliseconds());
                  clockLeadsMs.put(partition, leadMs);
                  return true;
                });
      }
    }
    return super.shareGroupHeartbeat(context, request);
  }

  /** A write without records, because it completes only once what it has read is committed. */
  CompletableFuture<Map<Uuid, Set<Integer>>> initializedSharePartitions(String groupId) {
    return runtime.scheduleWriteOperation(
        "list-share-partitions",
        new TopicPartition(Topic.GROUP_METADATA_TOPIC_NAME, partitionFor(groupId)),
        shard ->
            new CoordinatorResult<>(
                List.of(), ShardInternals.initializedSharePartitions(shard, groupId)));
  }

  /** Marks a subscription, which the persister could not tell from a reset otherwise. */
  @Override
  CompletableFuture<ShareGroupHeartbeatResponseData> persisterInitialize(
      InitializeShareGroupStateParameters request, ShareGroupHeartbeatResponseData response) {
    var wanted = request.groupTopicPartitionData();
    var marked =
        new GroupTopicPartitionData<>(
            wanted.groupId(),
            wanted.topicsData().stream().map(ShareAwareService::asSubscription).toList());
    return super.persisterInitialize(
        new InitializeShareGroupStateParameters.Builder()
            .setGroupTopicPartitionData(marked)
            .build(),
        response);
  }

  /**
   * Delays a reset's response until the group lists its partitions as initialized. After a failover
   * before that, the first subscription would replace the reset.
   */
  @Override
  CompletableFuture<AlterShareGroupOffsetsResponseData> persisterInitialize(
      InitializeShareGroupStateParameters request, AlterShareGroupOffsetsResponseData response) {
    String groupId = request.groupTopicPartitionData().groupId();
    return super.persisterInitialize(request, response)
        .thenCompose(result ->
            initializedSharePartitions(groupId)
                .thenApply(initialized -> requireListed(result, initialized)));
  }

  private static TopicData<PartitionStateData> asSubscription(TopicData<PartitionStateData> topic) {
    return new TopicData<>(
        topic.topicId(),
        topic.partitions().stream()
            .map(one ->
                PartitionFactory.newPartitionStateData(
                    one.partition(), ShardGroupCoordinator.SUBSCRIPTION_EPOCH, -1))
            .toList());
  }

  private static AlterShareGroupOffsetsResponseData requireListed(
      AlterShareGroupOffsetsResponseData response, Map<Uuid, Set<Integer>> initialized) {
    for (var topic : response.responses()) {
      Set<Integer> listed = initialized.getOrDefault(topic.topicId(), Set.of());
      for (var one : topic.partitions()) {
        if (one.errorCode() == Errors.NONE.code() && !listed.contains(one.partitionIndex())) {
          throw Errors.COORDINATOR_NOT_AVAILABLE.exception("The reset was not recorded. Retry it.");
        }
      }
    }
    return response;
  }
}
