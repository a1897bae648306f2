package dev.tidemark.group;

import dev.tidemark.env.Shard;
import dev.tidemark.metadata.MetadataListener;
import dev.tidemark.metadata.MetadataView;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DeleteShareGroupStateRequestData;
import org.apache.kafka.common.message.InitializeShareGroupStateRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryRequestData;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRuntime;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard.DeletedTopic;
import org.apache.kafka.coordinator.share.ShareCoordinatorConfig;
import org.apache.kafka.coordinator.share.ShareCoordinatorRecordSerde;
import org.apache.kafka.coordinator.share.ShareCoordinatorService;
import org.apache.kafka.coordinator.share.ShareCoordinatorShard;
import org.apache.kafka.coordinator.share.TruncatingShareShard;
import org.apache.kafka.coordinator.share.metrics.ShareCoordinatorMetrics;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.image.TopicsDelta;
import org.apache.kafka.server.share.SharePartitionKey;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs Kafka's share coordinator (KIP-932) on the data shard. It stores which records each share
 * group has finished, for the partitions of {@code __share_group_state} that this broker leads.
 */
public final class ShareCoordination implements MetadataListener {
  private static final Logger LOG = LoggerFactory.getLogger(ShareCoordination.class);
  private static final String TOPIC = Topic.SHARE_GROUP_STATE_TOPIC_NAME;

  private final MetadataView view;

  private final CoordinatorPartitions led;
  private final CoordinatorRuntime<ShareCoordinatorShard, CoordinatorRecord> runtime;
  private final ShareCoordinatorService service;
  private final OrderedStateRequests ordered;
  private boolean started;
  private boolean stopped;

  /**
   * Loads many classes and touches none of the shard's state, so it should run in the background.
   */
  public ShareCoordination(
      OffsetsPartitions partitions,
      MetadataView view,
      Shard shard,
      int nodeId,
      ShareCoordinatorConfig config,
      ToIntFunction<String> maxMessageBytes) {
    this.view = view;

    this.led = new CoordinatorPartitions(TOPIC, nodeId, partitions, view, shard, maxMessageBytes);
    Time time = new ShardTime(shard.clock());
    ShardTimer timer = new ShardTimer(shard);
    String prefix = "[ShareCoordinator id=" + nodeId + "] ";
    ShareCoordinatorMetrics metrics = new ShareCoordinatorMetrics(new Metrics(time));
    ShareCoordinatorRecordSerde serde = new ShareCoordinatorRecordSerde();
    this.runtime =
        new CoordinatorRuntime.Builder<ShareCoordinatorShard, CoordinatorRecord>()
            .withTime(time)
            .withTimer(timer)
            .withLogPrefix(prefix)
            .withLogContext(new LogContext(prefix))
            .withEventProcessor(led.events())
            .withPartitionWriter(led.writer())
            .withLoader(led.newLoader(serde))
            .withCoordinatorShardBuilderSupplier(
                () -> new TruncatingShareShard.Factory(config, metrics, time))
            .withWriteTimeout(Duration.ofMillis(config.shareCoordinatorWriteTimeoutMs()))
            .withCoordinatorRuntimeMetrics(new NoRuntimeMetrics())
            .withCoordinatorMetrics(metrics)
            .withSerializer(serde)
            .withCompression(
                Compression.of(config.shareCoordinatorStateTopicCompressionType()).build())
            .withAppendLingerMs(config.shareCoordinatorAppendLingerMs())
            .withExecutorService(new ShardExecutor(shard))
            .withCachedBufferMaxBytesSupplier(config::shareCoordinatorCachedBufferMaxBytes)
            .build();
    this.service =
        new ShareCoordinatorService(
            new LogContext(prefix), config, runtime, metrics, time, timer, led.writer()) {
          // Kafka reads the partition count only once, but the topic may be recreated.
          @Override
          public int partitionFor(SharePartitionKey key) {
            TopicImage topic = view.image().topics().getTopic(TOPIC);
            return topic == null
                ? super.partitionFor(key)
                : Utils.abs(key.asCoordinatorKey().hashCode()) % topic.partitions().size();
          }
        };
    this.ordered = new OrderedStateRequests(service, runtime);
  }

  /** The coordinator needs a partition count, so it starts when its topic exists. */
  private void startIfPossible() {
    TopicImage topic = view.image().topics().getTopic(TOPIC);
    if (started || stopped || topic == null) {
      return;
    }
    started = true;
    service.startup(topic.partitions()::size);
    view.addListener(this);
    try {
      passOn(view.image());
    } finally { // the caller's exception does not stop the broker, so nothing would try again
      led.start(new Running());
    }
  }

  /** Fails all pending requests, and rejects later ones. */
  public void stop() {
    stopped = true;
    led.stop();
    if (started) {
      service.shutdown();
    }
  }

  /** See {@link GroupCoordination#onOffline}. */
  public void onOffline(String topic, int partition) {
    led.onOffline(topic, partition);
  }

  /**
   * Handles a request of one of the five share state APIs. The future may complete within a {@link
   * Detour}.
   */
  public CompletableFuture<? extends ApiMessage> handle(ApiMessage request) {
    startIfPossible();
    if (isAnsweredEmpty(request)) {
      return CompletableFuture.completedFuture(
          ApiKeys.forId(request.apiKey()).messageType.newResponse());
    }
    // The coordinator never reads a request's context.
    if (request instanceof WriteShareGroupStateRequestData write) {
      return isRunning() ? ordered.write(write) : service.writeState(null, write);
    } else if (request instanceof ReadShareGroupStateRequestData read) {
      return service.readState(null, read);
    } else if (request instanceof ReadShareGroupStateSummaryRequestData summary) {
      return service.readStateSummary(null, summary);
    } else if (request instanceof DeleteShareGroupStateRequestData delete) {
      return isRunning() ? ordered.delete(delete) : service.deleteState(null, delete);
    }
    var initialize = (InitializeShareGroupStateRequestData) request;
    return isRunning() ? ordered.initialize(initialize) : service.initializeState(null, initialize);
  }

  /** Otherwise the service returns Kafka's error. */
  private boolean isRunning() {
    return started && !stopped;
  }

  /** Whether Kafka would log the whole request as an error, and send an empty response. */
  private boolean isAnsweredEmpty(ApiMessage request) {
    if (request instanceof WriteShareGroupStateRequestData write) {
      return lacksKey(write.groupId(), write.topics(), topic -> topic.partitions().isEmpty());
    } else if (request instanceof ReadShareGroupStateRequestData read) {
      return lacksKey(read.groupId(), read.topics(), topic -> topic.partitions().isEmpty());
    } else if (!isRunning()) {
      return false;
    } else if (request instanceof ReadShareGroupStateSummaryRequestData summary) {
      return lacksKey(summary.groupId(), summary.topics(), topic -> topic.partitions().isEmpty());
    } else if (request instanceof DeleteShareGroupStateRequestData delete) {
      return lacksKey(delete.groupId(), delete.topics(), topic -> topic.partitions().isEmpty());
    }
    var initialize = (InitializeShareGroupStateRequestData) request;
    return lacksKey(initialize.groupId(), initialize.topics(), topic -> false);
  }

  private static <T> boolean lacksKey(String group, List<T> topics, Predicate<T> lacksPartitions) {
    return group.isEmpty() || topics.isEmpty() || topics.stream().anyMatch(lacksPartitions);
  }

  @Override
  public void onMetadataUpdate(MetadataDelta delta, MetadataImage image) {
    TopicsDelta topics = delta.topicsDelta();
    if (stopped || (topics == null && delta.featuresDelta() == null)) {
      return;
    }
    passOn(image);
    if (topics != null) {
      led.applyLeadership(image);
      led.onTopicsDeleted(topics);
    }
  }

  /**
   * Hides deletions from the coordinator, which would block the shard until it has applied them.
   */
  private void passOn(MetadataImage image) {
    service.onMetadataUpdate(new MetadataDelta.Builder().setImage(image).build(), image);
  }

  private final class Running implements CoordinatorPartitions.Coordinator {
    @Override
    public void onElection(int partition, int leaderEpoch) {
      service.onElection(partition, leaderEpoch);
    }

    @Override
    public void onResignation(int partition) {
      service.onResignation(partition, OptionalInt.empty());
    }

    @Override
    public CoordinatorRuntime<?, ?> runtime() {
      return runtime;
    }

    @Override
    public void removeStale(TopicPartition partition, StaleOffsets stale) {
      if (!stale.sharedTopics().isEmpty()) {
        deleteState(partition, stale.sharedTopics());
      }
    }

    @Override
    public void onTopicsDeleted(TopicPartition partition, List<DeletedTopic> deleted) {
      deleteState(partition, deleted.stream().map(DeletedTopic::id).collect(Collectors.toSet()));
    }

    private void deleteState(TopicPartition partition, Set<Uuid> topicIds) {
      var _ =
          runtime
              .<Void>scheduleWriteOperation(
                  "on-topics-deleted",
                  partition,
                  shard ->
                      new CoordinatorResult<>(
                          shard.maybeCleanupShareState(topicIds).records(), /* isAtomic= */ false))
              .whenComplete((done, failure) -> {
                if (failure != null) {
                  LOG.warn(
                      "State of deleted topics may stay in {} until it is loaded again: {}",
                      partition,
                      failure.getMessage());
                }
              });
    }
  }
}
