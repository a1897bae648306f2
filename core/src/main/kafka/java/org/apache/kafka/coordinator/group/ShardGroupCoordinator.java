package org.apache.kafka.coordinator.group;

import java.lang.invoke.MethodHandles;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResultCollection;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DeleteGroupsRequest;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.coordinator.common.runtime.CoordinatorEventProcessor;
import org.apache.kafka.coordinator.common.runtime.CoordinatorLoader;
import org.apache.kafka.coordinator.common.runtime.CoordinatorOperationExceptionHelper;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRuntime;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRuntimeMetrics;
import org.apache.kafka.coordinator.common.runtime.KRaftCoordinatorMetadataDelta;
import org.apache.kafka.coordinator.common.runtime.KRaftCoordinatorMetadataImage;
import org.apache.kafka.coordinator.common.runtime.PartitionWriter;
import org.apache.kafka.coordinator.group.metrics.GroupCoordinatorMetrics;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicsDelta;
import org.apache.kafka.server.authorizer.Authorizer;
import org.apache.kafka.server.share.persister.Persister;
import org.apache.kafka.server.util.PartitionMetadataClient;
import org.apache.kafka.server.util.timer.Timer;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Kafka's group coordinator with Tidemark's event processor, timer and executor. This class is in
 * Kafka's package because the constructor that accepts them is package-private. Only code that
 * needs such access belongs here.
 */
@NullMarked
public final class ShardGroupCoordinator {
  /**
   * The state epoch that tells the persister that a subscription, not a reset, initializes a
   * partition.
   */
  public static final int SUBSCRIPTION_EPOCH = -1;

  private static final Logger LOG = LoggerFactory.getLogger(ShardGroupCoordinator.class);

  private final ShareAwareService service;
  private final CoordinatorRuntime<GroupCoordinatorShard, CoordinatorRecord> runtime;
  private final int configuredPartitions;

  private ShardGroupCoordinator(
      int configuredPartitions,
      ShareAwareService service,
      CoordinatorRuntime<GroupCoordinatorShard, CoordinatorRecord> runtime) {
    this.configuredPartitions = configuredPartitions;
    this.service = service;
    this.runtime = runtime;
  }

  /** The clock, execution and metrics facilities that the coordinator runs on. */
  public record Environment(
      Time time,
      Timer timer,
      CoordinatorEventProcessor processor,
      ExecutorService executor,
      CoordinatorRuntimeMetrics runtimeMetrics,
      GroupCoordinatorMetrics metrics) {}

  /** The coordinator's access to its log and to other components. */
  public record Ports(
      PartitionWriter writer,
      CoordinatorLoader<CoordinatorRecord> loader,
      GroupCoordinatorRecordSerde serializer,
      Persister persister,
      PartitionMetadataClient partitionMetadata,
      Optional<Plugin<Authorizer>> authorizer) {}

  /** Creates a coordinator without starting it. */
  public static ShardGroupCoordinator create(
      int nodeId,
      GroupCoordinatorConfig config,
      GroupConfigManager groupConfigs,
      Environment environment,
      Ports ports) {
    String prefix = "[GroupCoordinator id=" + nodeId + "] ";
    LogContext logContext = new LogContext(prefix);
    CoordinatorRuntime<GroupCoordinatorShard, CoordinatorRecord> runtime =
        new CoordinatorRuntime.Builder<GroupCoordinatorShard, CoordinatorRecord>()
            .withTime(environment.time())
            .withTimer(environment.timer())
            .withLogPrefix(prefix)
            .withLogContext(logContext)
            .withEventProcessor(environment.processor())
            .withPartitionWriter(ports.writer())
            .withLoader(ports.loader())
            .withCoordinatorShardBuilderSupplier(() ->
                new GroupCoordinatorShard.Builder(config, groupConfigs)
                    .withAuthorizerPlugin(ports.authorizer()))
            .withWriteTimeout(Duration.ofMillis(config.offsetCommitTimeoutMs()))
            .withCoordinatorRuntimeMetrics(environment.runtimeMetrics())
            .withCoordinatorMetrics(environment.metrics())
            .withSerializer(ports.serializer())
            .withCompression(Compression.of(config.offsetTopicCompressionType()).build())
            .withAppendLingerMs(config.appendLingerMs())
            .withExecutorService(environment.executor())
            .withCachedBufferMaxBytesSupplier(config::cachedBufferMaxBytes)
            .build();
    var service =
        new ShareAwareService(logContext, config, runtime, groupConfigs, environment, ports);
    loadLargeClasses();
    return new ShardGroupCoordinator(config.offsetsTopicPartitions(), service, runtime);
  }

  /** Otherwise the event that loads the first partition would have to verify them. */
  private static void loadLargeClasses() {
    try {
      for (Class<?> large :
          List.of(
              GroupCoordinatorShard.class,
              GroupMetadataManager.class,
              OffsetMetadataManager.class,
              GroupCoordinatorRecordHelpers.class)) {
        MethodHandles.lookup().ensureInitialized(large);
      }
    } catch (IllegalAccessException e) {
      throw new LinkageError("A class of Kafka's group coordinator is not accessible", e);
    }
  }

  /** The number of partitions that the offsets topic gets when it is created. */
  public int configuredPartitions() {
    return configuredPartitions;
  }

  /** The coordinator. Metadata updates must go through {@link #onMetadataUpdate} instead. */
  public GroupCoordinator coordinator() {
    return service;
  }

  /**
   * Passes new metadata to the coordinator. Kafka's own method would deadlock: it waits for the
   * offsets of deleted topics to be removed, which happens on this same thread. The caller uses
   * {@link #deleteOffsets} instead.
   */
  public void onMetadataUpdate(MetadataDelta delta, MetadataImage image) {
    TopicsDelta topics = delta.topicsDelta();
    if (topics == null || topics.deletedTopicIds().isEmpty()) {
      service.onMetadataUpdate(delta, image);
      return;
    }
    service.onMetadataUpdate(new MetadataDelta.Builder().setImage(image).build(), image);
    runtime.onMetadataUpdate(
        new KRaftCoordinatorMetadataDelta(delta), new KRaftCoordinatorMetadataImage(image));
  }

  /**
   * Runs {@code join} within a coordinator event, unless the group is a classic one that cannot
   * become a consumer group yet; {@code onFailure} then gets a retriable error.
   */
  public void whenConvertible(String groupId, Runnable join, Consumer<Throwable> onFailure) {
    var _ =
        runtime
            .scheduleReadOperation(
                "check-conversion",
                partitionOf(groupId),
                (shard, committedOffset) -> {
                  if (ShardInternals.awaitsProtocol(shard, groupId)) {
                    throw Errors.COORDINATOR_LOAD_IN_PROGRESS.exception(
                        "The classic group is selecting its protocol. Retry after its rebalance.");
                  }
                  join.run();
                  return true;
                })
            .whenComplete((joined, failure) -> {
              if (failure != null) {
                onFailure.accept(failure);
              }
            });
  }

  /**
   * Deletes empty groups, and returns each group's result. Only share groups go through Kafka's own
   * method, which deletes their state first but logs an error for each group whose partition is not
   * available.
   */
  public CompletableFuture<List<DeletableGroupResult>> deleteGroups(List<String> groupIds) {
    // Kafka does not use the context of a deletion.
    Map<Integer, List<String>> byPartition =
        groupIds.stream()
            .collect(
                Collectors.groupingBy(service::partitionFor, TreeMap::new, Collectors.toList()));
    List<CompletableFuture<DeletableGroupResultCollection>> parts =
        byPartition.values().stream()
            .map(ids ->
                runtime
                    .scheduleWriteOperation(
                        "delete-groups",
                        partitionOf(ids.get(0)),
                        shard ->
                            shard.deleteGroups(
                                null,
                                ids.stream()
                                    .filter(id -> !ShardInternals.isShareGroup(shard, id))
                                    .toList()))
                    .thenCompose(others -> deleteShareGroups(ids, others))
                    .exceptionally(failure ->
                        DeleteGroupsRequest.getErrorResultCollection(
                            ids, deletionError(ids, failure))))
            .toList();
    return CompletableFuture.allOf(parts.toArray(CompletableFuture[]::new))
        .thenApply(done ->
            parts.stream()
                .flatMap(part -> part.join().stream())
                .map(DeletableGroupResult::duplicate)
                .toList());
  }

  private CompletableFuture<DeletableGroupResultCollection> deleteShareGroups(
      List<String> groupIds, DeletableGroupResultCollection results) {
    // One call each. Kafka removes a call's groups once all their state is deleted, which can be
    // after a group was used again.
    List<CompletableFuture<DeletableGroupResultCollection>> deletions =
        groupIds.stream()
            .distinct()
            .filter(id -> results.find(id) == null)
            .map(id -> service.deleteGroups(null, List.of(id), BufferSupplier.NO_CACHING))
            .toList();
    return CompletableFuture.allOf(deletions.toArray(CompletableFuture[]::new))
        .thenApply(done -> {
          deletions.forEach(
              deletion -> deletion.join().forEach(one -> results.add(one.duplicate())));
          return results;
        });
  }

  /** The partitions that a share group's members may be assigned, as committed. */
  public CompletableFuture<Map<Uuid, Set<Integer>>> initializedSharePartitions(String groupId) {
    return service.initializedSharePartitions(groupId);
  }

  /** Deletes up to {@code maxOffsets} of a group, if the whole group could be deleted now. */
  public CompletableFuture<Errors> deleteSomeOffsets(String groupId, int maxOffsets) {
    return runtime
        .scheduleWriteOperation(
            "delete-groups",
            partitionOf(groupId),
            shard -> {
              List<CoordinatorRecord> all = ShardInternals.offsetTombstones(shard, groupId);
              return new CoordinatorResult<>(
                  all.subList(0, Math.min(maxOffsets, all.size())), Errors.NONE);
            })
        .exceptionally(failure -> deletionError(List.of(groupId), failure));
  }

  /**
   * See {@link ShardInternals#forEachSubscriber}. {@code then} follows in the same event. Neither
   * runs unless the partition is active.
   */
  public void forEachSubscriber(
      TopicPartition partition,
      Set<String> topics,
      BiConsumer<String, String> action,
      Runnable then) {
    var _ =
        runtime.scheduleReadOperation(
            "find-subscribers",
            partition,
            (shard, _) -> {
              ShardInternals.forEachSubscriber(shard, topics, action);
              then.run();
              return true;
            });
  }

  /** What a group has in the partitions of one topic. */
  public record StoredOffsets(IntPredicate isCommitted, IntPredicate isPending) {}

  /**
   * Writes the offsets that {@code add} puts into the list, in as many batches as they need.
   * Completes with its result once they are committed.
   */
  public <T> CompletableFuture<T> addOffsets(
      String groupId, String topic, BiFunction<StoredOffsets, List<CoordinatorRecord>, T> add) {
    return runtime.scheduleWriteOperation(
        "add-offsets",
        partitionOf(groupId),
        shard -> {
          var stored =
              new StoredOffsets(
                  one -> ShardInternals.hasOffset(shard, groupId, topic, one),
                  one -> ShardInternals.hasPendingOffset(shard, groupId, topic, one));
          List<CoordinatorRecord> records = new ArrayList<>();
          T result = add.apply(stored, records);
          return new CoordinatorResult<>(
              records, result, null, /* replayRecords= */ true, /* isAtomic= */ false);
        });
  }

  private static Errors deletionError(List<String> groupIds, Throwable failure) {
    return CoordinatorOperationExceptionHelper.handleOperationException(
        "delete-groups", groupIds, failure, (error, message) -> error, LOG);
  }

  private TopicPartition partitionOf(String groupId) {
    return new TopicPartition(Topic.GROUP_METADATA_TOPIC_NAME, service.partitionFor(groupId));
  }

  /**
   * See {@link ShardInternals#restoreSessionTimeouts}. A partition that is not active needs none.
   */
  public void restoreSessionTimeouts(TopicPartition partition) {
    var _ =
        runtime.scheduleReadOperation(
            "restore-timeouts",
            partition,
            (shard, offset) -> {
              ShardInternals.restoreSessionTimeouts(shard);
              return true;
            });
  }

  public CoordinatorRuntime<?, ?> runtime() {
    return runtime;
  }

  /** Schedules the removal of deleted topics' offsets from one loaded partition. */
  public void deleteOffsets(
      TopicPartition partition, List<GroupCoordinatorShard.DeletedTopic> deleted) {
    if (!deleted.isEmpty()) {
      scheduleDeletion(partition, shard -> shard.onTopicsDeleted(deleted));
    }
  }

  /** Schedules the removal of deleted topics from the share groups of one loaded partition. */
  public void deleteSharePartitions(TopicPartition partition, Set<Uuid> topicIds) {
    if (!topicIds.isEmpty()) {
      scheduleDeletion(partition, shard -> shard.maybeCleanupShareGroupState(topicIds));
    }
  }

  /** Schedules an append of offset tombstones, in as many batches as they need. */
  public void appendTombstones(TopicPartition partition, List<CoordinatorRecord> tombstones) {
    if (!tombstones.isEmpty()) {
      scheduleDeletion(
          partition, shard -> new CoordinatorResult<>(tombstones, /* isAtomic= */ false));
    }
  }

  private void scheduleDeletion(
      TopicPartition partition,
      CoordinatorRuntime.CoordinatorWriteOperation<GroupCoordinatorShard, Void, CoordinatorRecord>
          operation) {
    var _ =
        runtime
            .scheduleWriteOperation("on-topics-deleted", partition, operation)
            .whenComplete((done, failure) -> {
              if (failure != null) {
                LOG.warn(
                    "Offsets of deleted topics may stay in {} until it is loaded again: {}",
                    partition,
                    failure.getMessage());
              }
            });
  }
}
