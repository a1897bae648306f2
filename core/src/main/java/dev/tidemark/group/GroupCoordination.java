package dev.tidemark.group;

import com.yammer.metrics.core.MetricsRegistry;
import dev.tidemark.env.Background;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.metadata.GroupConfigs;
import dev.tidemark.metadata.MetadataListener;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.protocol.RequestText;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongUnaryOperator;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidCommitOffsetSizeException;
import org.apache.kafka.common.errors.NotCoordinatorException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResultCollection;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.TransactionResult;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.group.GroupConfigManager;
import org.apache.kafka.coordinator.group.GroupCoordinator;
import org.apache.kafka.coordinator.group.GroupCoordinatorConfig;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard.DeletedTopic;
import org.apache.kafka.coordinator.group.ShardGroupCoordinator;
import org.apache.kafka.coordinator.group.metrics.GroupCoordinatorMetrics;
import org.apache.kafka.image.ConfigurationsDelta;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.image.TopicsDelta;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.server.authorizer.Authorizer;
import org.apache.kafka.server.share.persister.NoOpStatePersister;
import org.apache.kafka.server.util.PartitionMetadataClient;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs Kafka's group coordinator on the data shard. The coordinator is created in the background on
 * first use, because loading its classes takes the better part of a second and a large share of an
 * idle broker's memory. From then on it coordinates the groups of each offsets partition that this
 * broker leads.
 */
public final class GroupCoordination implements MetadataListener {
  private static final Logger LOG = LoggerFactory.getLogger(GroupCoordination.class);
  private static final String OFFSETS = Topic.GROUP_METADATA_TOPIC_NAME;
  private static final long LOAD_RETRY_BACKOFF_MS = 5_000;

  /** A marker takes about 6 µs for each offset that it applies. */
  private static final int MAX_MARKER_OFFSETS_ON_SHARD = 1_000;

  private final OffsetsPartitions partitions;
  private final MetadataView view;
  private final Shard shard;
  private final ShardEvents events;
  private final OffsetsWriter writer;
  private final int nodeId;
  private final GroupHeapUsage heapUsage;
  private final Map<String, String> properties;
  private final ToIntFunction<String> maxMessageBytes;
  private final Optional<Plugin<Authorizer>> authorizer;
  private final Map<Integer, OffsetsLeadership> elected = new TreeMap<>();
  private final List<Runnable> awaitingStart = new ArrayList<>();
  private @Nullable ShardGroupCoordinator coordinator;
  private boolean stopped;

  /**
   * Does not create the coordinator yet.
   *
   * @param properties the validated values of server.properties
   * @param maxMessageBytes returns a topic's max.message.bytes
   * @param maxHeapBytes new groups are rejected once the existing groups use this much heap
   * @param authorizer restricts a regular-expression subscription to the topics that the member may
   *     describe
   */
  public GroupCoordination(
      OffsetsPartitions partitions,
      MetadataView view,
      Shard shard,
      int nodeId,
      Map<String, String> properties,
      ToIntFunction<String> maxMessageBytes,
      long maxHeapBytes,
      Optional<Plugin<Authorizer>> authorizer) {
    this.authorizer = authorizer;
    this.heapUsage = new GroupHeapUsage(shard.clock(), maxHeapBytes);
    this.partitions = partitions;
    this.view = view;
    this.shard = shard;
    this.events = new ShardEvents(shard, new DetourListener());
    this.writer = new OffsetsWriter(partitions, maxMessageBytes);
    this.nodeId = nodeId;
    this.properties = new TreeMap<>(properties);
    this.maxMessageBytes = maxMessageBytes;
  }

  /**
   * Runs {@code action} once the coordinator exists, or immediately if it already does. Actions run
   * in the order of the calls.
   */
  public void whenStarted(Runnable action) {
    if (coordinator != null || stopped) {
      action.run();
      return;
    }
    if (awaitingStart.isEmpty()) {
      shard
          .background()
          .run(
              Background.GROUP_EVENTS,
              this::create,
              Reply.of(this::onCreated, failure -> onCreated(null)));
    }
    awaitingStart.add(action);
  }

  /**
   * Starts the coordinator and runs the waiting actions. If the creation failed, each action
   * retries it on the shard, and so receives the error itself.
   */
  private void onCreated(@Nullable ShardGroupCoordinator created) {
    List<Runnable> actions = List.copyOf(awaitingStart);
    awaitingStart.clear();
    if (created != null && coordinator == null && !stopped) {
      start(created);
    }
    actions.forEach(Runnable::run);
  }

  /**
   * Returns the coordinator. Call from an action passed to {@link #whenStarted}; otherwise the
   * shard may block while it creates the coordinator.
   */
  public GroupCoordinator coordinator() {
    return started().coordinator();
  }

  private ShardGroupCoordinator started() {
    ShardGroupCoordinator instance = coordinator;
    if (instance == null) {
      if (stopped) {
        throw new IllegalStateException("The group coordinator is stopped");
      }
      instance = create();
      start(instance);
    }
    return instance;
  }

  /**
   * Rejects member metadata that is too large to store, which the coordinator would otherwise hold
   * in memory until the write fails.
   *
   * @throws RecordTooLargeException if the request exceeds the offsets topic's max.message.bytes
   */
  public void checkStorable(int requestBytes) {
    int maxBytes = maxMessageBytes.applyAsInt(OFFSETS);
    if (requestBytes > maxBytes) {
      throw new RecordTooLargeException(
          "A request of %d bytes cannot be stored in %s, whose max.message.bytes is %d"
              .formatted(requestBytes, OFFSETS, maxBytes));
    }
  }

  /**
   * Limits the total size of a group's offset keys. Each key repeats the group id, and the
   * coordinator builds all records before it checks their size, both for a commit and for a group's
   * deletion.
   *
   * @param spend adds bytes to the request's running total, and returns the total of the request's
   *     earlier slices
   * @throws InvalidCommitOffsetSizeException if the records would take too much memory
   */
  public <T> void checkOffsets(
      String groupId,
      List<T> topics,
      Function<T, String> name,
      Function<T, List<?>> offsets,
      LongUnaryOperator spend) {
    long stored =
        groupId.length() > RequestText.ORDINARY_LENGTH ? heapUsage.offsetCount(groupId) : 0;
    long maxBytes = Math.max(RequestText.MAX_REPEATED_CHARS, maxMessageBytes.applyAsInt(OFFSETS));
    long idBytes = Utils.utf8Length(groupId);
    long bytes = 0;
    for (T topic : topics) {
      bytes += offsets.apply(topic).size() * (idBytes + name.apply(topic).length());
    }
    if (bytes + Math.max(stored * idBytes, spend.applyAsLong(bytes)) > maxBytes) {
      throw new InvalidCommitOffsetSizeException(
          "The keys of the group's offsets exceed %d bytes. Use a shorter group id or commit fewer offsets."
              .formatted(maxBytes));
    }
  }

  /**
   * Handles the ConsumerGroupHeartbeat of a joining member. The check of the group and the join run
   * in the same event, so that the group cannot change between them.
   */
  public CompletableFuture<ConsumerGroupHeartbeatResponseData> joinConsumerGroup(
      RequestContext context, ConsumerGroupHeartbeatRequestData request) {
    ShardGroupCoordinator current = started();
    return events.divert(
        () -> current.coordinator().consumerGroupHeartbeat(context, request),
        join ->
            current.whenConvertible(
                request.groupId(), () -> ShardEvents.run(join), join::complete));
  }

  /** Deletes the given groups and their offsets. A group that is not empty is not deleted. */
  public CompletableFuture<DeletableGroupResultCollection> deleteGroups(
      RequestContext context, List<String> groupIds) {
    return new GroupDeletion(started(), heapUsage, shard, context, groupIds).start();
  }

  /** Throws a retriable error if the group is new and the groups' share of the heap is full. */
  public void checkCapacityFor(String groupId) {
    heapUsage.checkCapacityFor(groupId);
  }

  /** False until the offsets topic exists, and after {@link #stop}. */
  public boolean mayHaveGroups() {
    return !stopped && view.image().topics().getTopic(OFFSETS) != null;
  }

  /** Fails all pending group requests, and rejects later ones. */
  public void stop() {
    onCreated(null);
    stopped = true;
    writer.fenceAll();
    if (coordinator != null) {
      coordinator.coordinator().shutdown();
    }
  }

  /**
   * Resigns from an offsets partition whose log has failed. Its groups are reloaded from the log
   * once the partition has a new leader epoch.
   */
  public void onOffline(String topic, int partition) {
    ShardGroupCoordinator current = coordinator;
    if (current != null && !stopped && topic.equals(OFFSETS) && elected.remove(partition) != null) {
      resign(current.coordinator(), partition);
    }
  }

  @Override
  public void onMetadataUpdate(MetadataDelta delta, MetadataImage image) {
    TopicsDelta topics = delta.topicsDelta();
    if (coordinator != null && !stopped) {
      applyMetadata(coordinator, delta, image);
    }
    if (topics != null && !topics.deletedTopicIds().isEmpty() && mayHaveGroups()) {
      // Start the coordinator if necessary, because offsets stored without a topic id could not be
      // recognized as stale later.
      whenStarted(() -> deleteOffsets(started(), topics));
    }
  }

  private void applyMetadata(
      ShardGroupCoordinator current, MetadataDelta delta, MetadataImage image) {
    GroupCoordinator instance = current.coordinator();
    ConfigurationsDelta configs = delta.configsDelta();
    if (configs != null) {
      configs.changes().keySet().forEach(resource -> applyConfig(instance, image, resource));
    }
    if (delta.topicsDelta() == null) {
      current.onMetadataUpdate(delta, image);
    } else {
      applyLeadership(instance, image);
      // This can be slow: each offsets partition visits every changed topic and the groups that
      // subscribe to it.
      events.withDetours(() -> current.onMetadataUpdate(delta, image));
    }
  }

  /**
   * Appends a transaction marker, and applies or drops the transaction's pending offsets. {@code
   * done} runs on the shard, with the failure or null.
   */
  public void completeTransaction(
      TopicPartition partition,
      long producerId,
      short producerEpoch,
      int coordinatorEpoch,
      TransactionResult result,
      boolean isVersion2,
      Consumer<@Nullable Throwable> done) {
    Runnable call =
        () ->
            Detour.whenComplete(
                shard,
                coordinator()
                    .completeTransaction(
                        partition,
                        producerId,
                        producerEpoch,
                        coordinatorEpoch,
                        result,
                        (short) (isVersion2 ? 2 : 0)),
                (none, failure) -> done.accept(failure));
    // A marker that the log would reject stays on the shard, where its error reaches the sender.
    if (partitions.offsetsEndedByMarker(
            partition, producerId, producerEpoch, coordinatorEpoch, isVersion2)
        > MAX_MARKER_OFFSETS_ON_SHARD) {
      events.withDetours(call);
    } else {
      call.run();
    }
  }

  private void deleteOffsets(ShardGroupCoordinator current, TopicsDelta topics) {
    List<DeletedTopic> deleted =
        topics.deletedTopicIds().stream()
            .sorted()
            .map(id -> topics.image().getTopic(id))
            .filter(Objects::nonNull)
            .map(topic -> new DeletedTopic(topic.id(), topic.name()))
            .toList();
    elected.forEach(
        (id, leadership) -> {
          if (leadership.isLoading()) {
            leadership.defer(deleted);
          } else {
            current.deleteOffsets(new TopicPartition(OFFSETS, id), deleted);
          }
        });
  }

  /**
   * Creates the coordinator. Touches none of the shard's state, so it can run in the background.
   */
  private ShardGroupCoordinator create() {
    Time time = new ShardTime(shard.clock());
    GroupConfigs configs = GroupConfigs.of(properties);
    GroupCoordinatorConfig config = configs.coordinator();
    GroupConfigManager groupConfigs = new GroupConfigManager(config, configs.share());
    ShardGroupCoordinator.Environment environment =
        new ShardGroupCoordinator.Environment(
            time,
            new ShardTimer(shard),
            events,
            new ShardExecutor(shard),
            new NoRuntimeMetrics(),
            new GroupCoordinatorMetrics(new MetricsRegistry(), new Metrics(time)));
    ShardGroupCoordinator.Ports ports =
        new ShardGroupCoordinator.Ports(
            writer,
            new OffsetsLoader(
                partitions, shard, events, heapUsage.countingSerde(), view, new LoadListener()),
            heapUsage.countingSerde(),
            new NoOpStatePersister(),
            noPartitionMetadata(),
            authorizer);
    return ShardGroupCoordinator.create(nodeId, config, groupConfigs, environment, ports);
  }

  /** A stub, since only share groups need the latest offsets of partitions. */
  private static PartitionMetadataClient noPartitionMetadata() {
    return new PartitionMetadataClient() {
      @Override
      public Map<TopicPartition, CompletableFuture<PartitionMetadataClient.OffsetResponse>>
          listLatestOffsets(Set<TopicPartition> requested) {
        return Map.of();
      }

      @Override
      public void close() {}
    };
  }

  private void start(ShardGroupCoordinator created) {
    coordinator = created;
    GroupCoordinator instance = created.coordinator();
    MetadataImage image = view.image();
    TopicImage topic = image.topics().getTopic(OFFSETS);
    instance.startup(
        () -> topic == null ? created.configuredPartitions() : topic.partitions().size());
    image
        .configs()
        .resourceData()
        .keySet()
        .forEach(resource -> applyConfig(instance, image, resource));
    instance.onMetadataUpdate(new MetadataDelta.Builder().setImage(image).build(), image);
    applyLeadership(instance, image);
  }

  /**
   * Passes on only the configs of consumer groups. No other kind of group runs here, and Kafka
   * would keep their list values parsed, at many times their size.
   */
  private static void applyConfig(
      GroupCoordinator instance, MetadataImage image, ConfigResource resource) {
    if (resource.type() == ConfigResource.Type.GROUP) {
      Properties configs = new Properties();
      image
          .configs()
          .configMapForResource(resource)
          .forEach(
              (key, value) -> {
                if (key.startsWith("consumer.")) {
                  configs.setProperty(key, value.trim()); // validation trims the values too
                }
              });
      instance.updateGroupConfig(resource.name(), configs);
    }
  }

  private void applyLeadership(GroupCoordinator instance, MetadataImage image) {
    TopicImage topic = image.topics().getTopic(OFFSETS);
    Map<Integer, Integer> led = new TreeMap<>();
    if (topic != null) {
      topic.partitions().forEach((id, partition) -> addIfLed(led, id, partition));
    }
    for (int id : elected.keySet().stream().filter(id -> !led.containsKey(id)).toList()) {
      elected.remove(id);
      resign(instance, id);
    }
    led.forEach(
        (id, epoch) -> {
          OffsetsLeadership leadership =
              elected.computeIfAbsent(id, key -> new OffsetsLeadership());
          if (leadership.updateEpoch(epoch)) {
            load(instance, id, leadership);
          }
        });
  }

  /**
   * Skips the load if the leadership ends while its event is queued. It would otherwise run for the
   * next leadership, beside that one's own load, and the runtime would serve the partition as soon
   * as either has finished.
   */
  private void load(GroupCoordinator instance, int partition, OffsetsLeadership leadership) {
    events.divert(
        () -> {
          instance.onElection(partition, leadership.leaderEpoch());
          return leadership;
        },
        load ->
            events.afterQueued(
                load.key(),
                () -> {
                  if (leadership.equals(elected.get(partition))) {
                    ShardEvents.run(load);
                  }
                }));
  }

  /**
   * Retries a failed load. Resigns first, because Kafka's coordinator runtime otherwise reloads a
   * partition only for a higher leader epoch.
   */
  private void reload(int partition, OffsetsLeadership failed) {
    OffsetsLeadership next = new OffsetsLeadership();
    next.updateEpoch(failed.leaderEpoch());
    next.defer(failed.finishLoading());
    elected.put(partition, next);
    resign(coordinator(), partition);
    load(coordinator(), partition, next);
  }

  private void resign(GroupCoordinator instance, int partition) {
    TopicPartition resigned = new TopicPartition(OFFSETS, partition);
    writer.fence(resigned);
    instance.onResignation(partition, OptionalInt.empty());
    // The events before the unload still count their records.
    events.afterQueued(
        resigned, () -> heapUsage.removeIf(group -> instance.partitionFor(group) == partition));
  }

  private void addIfLed(Map<Integer, Integer> led, int id, PartitionRegistration partition) {
    if (partition.leader == nodeId) {
      led.put(id, partition.leaderEpoch);
    }
  }

  private final class DetourListener implements ShardEvents.Listener {
    @Override
    public boolean awaitRoll(TopicPartition partition, Runnable action) {
      return partitions.awaitRoll(partition, action);
    }

    @Override
    public void beforeDetour(TopicPartition partition) {
      writer.beforeDetour(partition);
    }

    @Override
    public void onDetourFailed(TopicPartition partition, Throwable cause) {
      int id = partition.partition();
      OffsetsLeadership failed = elected.get(id);
      if (failed != null && !stopped) {
        LOG.warn(
            "Reloading the groups of {} after a failed change: {}", partition, cause.toString());
        reload(id, failed);
      }
    }
  }

  private final class LoadListener implements OffsetsLoader.Listener {
    @Override
    public @Nullable OffsetsLeadership leadership(int partition) {
      return stopped ? null : elected.get(partition);
    }

    @Override
    public void onLoaded(
        TopicPartition partition, long endOffset, List<CoordinatorRecord> tombstones) {
      OffsetsLeadership leadership = leadership(partition.partition());
      if (coordinator != null && leadership != null) {
        writer.open(partition, endOffset);
        coordinator.appendTombstones(partition, tombstones);
        coordinator.deleteOffsets(partition, leadership.finishLoading());
        reloadUnlessActive(coordinator.probe(partition), partition.partition(), leadership);
      }
    }

    /** Kafka's runtime only logs an exception that occurs while it activates a loaded partition. */
    private void reloadUnlessActive(
        CompletableFuture<Boolean> probe, int partition, OffsetsLeadership loaded) {
      int epoch = loaded.leaderEpoch();
      Detour.whenComplete(
          shard,
          probe,
          (isActive, failure) -> {
            if (failure instanceof NotCoordinatorException) {
              shard.timers().schedule(LOAD_RETRY_BACKOFF_MS, () -> retry(partition, loaded, epoch));
            }
          });
    }

    @Override
    public void onFailed(int partition) {
      OffsetsLeadership failed = leadership(partition);
      if (failed != null) {
        int epoch = failed.leaderEpoch();
        shard.timers().schedule(LOAD_RETRY_BACKOFF_MS, () -> retry(partition, failed, epoch));
      }
    }

    private void retry(int partition, OffsetsLeadership failed, int epoch) {
      if (failed.equals(leadership(partition)) && failed.leaderEpoch() == epoch) {
        reload(partition, failed);
      }
    }
  }
}
