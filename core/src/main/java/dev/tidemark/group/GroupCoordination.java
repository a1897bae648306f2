package dev.tidemark.group;

import com.yammer.metrics.core.MetricsRegistry;
import dev.tidemark.env.Shard;
import dev.tidemark.metadata.GroupConfigs;
import dev.tidemark.metadata.MetadataListener;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.protocol.request.RequestText;
import java.util.List;
import java.util.Map;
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
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidCommitOffsetSizeException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResultCollection;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.TransactionResult;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRuntime;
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
import org.apache.kafka.server.authorizer.Authorizer;
import org.apache.kafka.server.share.persister.Persister;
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
  private static final int MAX_LIST_CHARS = 1_000;

  /** A marker takes about 6 µs for each offset that it applies. */
  private static final int MAX_MARKER_OFFSETS_ON_SHARD = 1_000;

  private final OffsetsPartitions partitions;
  private final MetadataView view;
  private final Shard shard;
  private final ShardEvents events;
  private final CoordinatorPartitions led;
  private final int nodeId;
  private final GroupHeapUsage heapUsage;
  private final AddedPartitions added;
  private final AbandonedGroups abandoned;
  private final Map<String, String> properties;
  private final ToIntFunction<String> maxMessageBytes;
  private final Optional<Plugin<Authorizer>> authorizer;
  private final Function<GroupCoordination, ShareState> newShareState;
  private final BackgroundStart<ShardGroupCoordinator> lazy;
  private ToLongFunction<TopicPartition> lastRejectionMs = partition -> Long.MIN_VALUE;
  private boolean stopped;

  /** The coordinator's access to the state and the lag of share partitions. */
  public interface ShareState extends Persister, PartitionMetadataClient {
    @Override
    void close();
  }

  /**
   * Does not create the coordinator yet.
   *
   * @param properties the validated values of server.properties
   * @param maxMessageBytes returns a topic's max.message.bytes
   * @param maxHeapBytes new groups are rejected once the existing groups use this much heap
   * @param authorizer restricts a regular-expression subscription to the topics that the member may
   *     describe
   * @param newShareState called in the background
   */
  public GroupCoordination(
      OffsetsPartitions partitions,
      MetadataView view,
      Shard shard,
      int nodeId,
      Map<String, String> properties,
      ToIntFunction<String> maxMessageBytes,
      long maxHeapBytes,
      Optional<Plugin<Authorizer>> authorizer,
      Function<GroupCoordination, ShareState> newShareState) {
    this.authorizer = authorizer;
    this.added =
        new AddedPartitions(
            view,
            Boolean.parseBoolean(
                properties.getOrDefault(GroupConfigs.READ_ADDED_PARTITIONS, "true").strip()));
    GroupAges ages = new GroupAges(shard.clock());
    this.heapUsage = new GroupHeapUsage(shard.clock(), maxHeapBytes, added, ages);
    this.abandoned = new AbandonedGroups(shard, heapUsage, ages, this::deleteGroups);
    this.partitions = partitions;
    this.view = view;
    this.shard = shard;
    this.led = new CoordinatorPartitions(OFFSETS, nodeId, partitions, view, shard, maxMessageBytes);
    this.events = led.events();
    this.newShareState = newShareState;
    this.lazy = new BackgroundStart<>(shard, this::create, this::start);
    this.nodeId = nodeId;
    this.properties = new TreeMap<>(properties);
    this.maxMessageBytes = maxMessageBytes;
  }

  /**
   * Runs {@code action} once the coordinator exists, or immediately if it already does. Actions run
   * in the order of the calls.
   */
  public void whenStarted(Runnable action) {
    lazy.whenStarted(action);
  }

  /**
   * Returns the coordinator. Call from an action passed to {@link #whenStarted}; otherwise the
   * shard may block while it creates the coordinator.
   */
  public GroupCoordinator coordinator() {
    return lazy.get().coordinator();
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
    ShardGroupCoordinator current = lazy.get();
    return events.divert(
        () -> current.coordinator().consumerGroupHeartbeat(context, request),
        join ->
            current.whenConvertible(
                request.groupId(), () -> ShardEvents.run(join), join::complete));
  }

  /** Deletes the given groups and their offsets. A group that is not empty is not deleted. */
  public CompletableFuture<DeletableGroupResultCollection> deleteGroups(List<String> groupIds) {
    return new GroupDeletion(lazy.get(), heapUsage, shard, groupIds).start();
  }

  /** See {@link ShardGroupCoordinator#initializedSharePartitions}. */
  public CompletableFuture<Map<Uuid, Set<Integer>>> initializedSharePartitions(String groupId) {
    return lazy.get().initializedSharePartitions(groupId);
  }

  /** Sets the source of the time at which the broker last failed to serve an offsets partition. */
  public void setLastRejectionMs(ToLongFunction<TopicPartition> source) {
    lastRejectionMs = source;
  }

  /** The epoch in which this broker leads a partition of the offsets topic, or -1. */
  public int leaderEpoch(int partition) {
    return led.leaderEpoch(partition);
  }

  /** Throws a retriable error if the group is new and the client has no share of the heap left. */
  public void checkCapacityFor(String groupId, String client) {
    if (keepsOffsets() && heapUsage.isNew(groupId)) {
      abandoned.makeRoom();
    }
    heapUsage.checkCapacityFor(groupId, client);
  }

  /** Whether offsets last as long as their topic. */
  public boolean keepsOffsets() {
    return !properties.containsKey(GroupConfigs.OFFSETS_RETENTION_MINUTES);
  }

  /** Like the coordinator's own method, but with offset 0 for partitions that were added. */
  public CompletableFuture<OffsetFetchResponseGroup> fetchOffsets(
      RequestContext context, OffsetFetchRequestGroup request, boolean requireStable) {
    return startOffsets().fetch(context, request, requireStable);
  }

  private StartOffsets startOffsets() {
    return new StartOffsets(lazy.get(), added, view, shard);
  }

  /** False until the offsets topic exists, and after {@link #stop}. */
  public boolean mayHaveGroups() {
    return !stopped && view.image().topics().getTopic(OFFSETS) != null;
  }

  /** Fails all pending group requests, and rejects later ones. */
  public void stop() {
    lazy.stop();
    stopped = true;
    ShardGroupCoordinator coordinator = lazy.peek();
    led.stop();
    if (coordinator != null) {
      coordinator.coordinator().shutdown();
    }
  }

  /**
   * Resigns from an offsets partition whose log has failed. Its groups are reloaded from the log
   * once the partition has a new leader epoch.
   */
  public void onOffline(String topic, int partition) {
    led.onOffline(topic, partition);
  }

  @Override
  public void onMetadataUpdate(MetadataDelta delta, MetadataImage image) {
    TopicsDelta topics = delta.topicsDelta();
    ShardGroupCoordinator coordinator = lazy.peek();
    Map<String, Integer> grown =
        topics == null
            ? Map.of()
            : added.onTopicsChanged(topics, image.topics(), shard.clock().monotonicMs());
    if (coordinator != null && !stopped) {
      applyMetadata(coordinator, delta, image);
    }
    if (!grown.isEmpty() && mayHaveGroups()) {
      whenStarted(() -> led.all().forEach(partition -> startOffsets().onGrown(partition, grown)));
    }
    if (topics != null && !topics.deletedTopicIds().isEmpty() && mayHaveGroups()) {
      // Start the coordinator if necessary, because offsets stored without a topic id could not be
      // recognized as stale later.
      whenStarted(() -> {
        ShardGroupCoordinator _ = lazy.get();
        led.onTopicsDeleted(topics);
      });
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
      led.applyLeadership(image);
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
            new ShardTimer(
                shard, new ServedTimeouts(shard, events, one -> lastRejectionMs.applyAsLong(one))),
            events,
            new ShardExecutor(shard),
            new NoRuntimeMetrics(),
            new GroupCoordinatorMetrics(new MetricsRegistry(), new Metrics(time)));
    ShareState shareState = newShareState.apply(this);
    ShardGroupCoordinator.Ports ports =
        new ShardGroupCoordinator.Ports(
            led.writer(),
            led.newLoader(heapUsage.countingSerde()),
            heapUsage.countingSerde(),
            shareState,
            shareState,
            authorizer);
    return ShardGroupCoordinator.create(nodeId, config, groupConfigs, environment, ports);
  }

  private void start(ShardGroupCoordinator created) {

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
    led.start(new Running(created));
  }

  /** Leaves out a very long list, which Kafka would keep parsed, at many times its size. */
  private static void applyConfig(
      GroupCoordinator instance, MetadataImage image, ConfigResource resource) {
    if (resource.type() == ConfigResource.Type.GROUP) {
      Properties configs = new Properties();
      image
          .configs()
          .configMapForResource(resource)
          .forEach((key, value) -> {
            if (value.length() <= MAX_LIST_CHARS || !value.contains(",")) {
              configs.setProperty(key, value.trim()); // validation trims the values too
            } else {
              LOG.warn(
                  "{} of group {} is ignored: it exceeds {} characters",
                  key,
                  resource.name(),
                  MAX_LIST_CHARS);
            }
          });
      instance.updateGroupConfig(resource.name(), configs);
    }
  }

  private final class Running implements CoordinatorPartitions.Coordinator {
    private final ShardGroupCoordinator current;

    Running(ShardGroupCoordinator current) {
      this.current = current;
    }

    @Override
    public void onElection(int partition, int leaderEpoch) {
      current.coordinator().onElection(partition, leaderEpoch);
    }

    @Override
    public void onResignation(int partition) {
      GroupCoordinator instance = current.coordinator();
      instance.onResignation(partition, OptionalInt.empty());
      // The events before the unload still count their records.
      events.afterQueued(
          new TopicPartition(OFFSETS, partition),
          () -> heapUsage.removeIf(group -> instance.partitionFor(group) == partition));
    }

    @Override
    public CoordinatorRuntime<?, ?> runtime() {
      return current.runtime();
    }

    @Override
    public void afterRollback(TopicPartition partition) {
      current.restoreSessionTimeouts(partition);
      startOffsets().store(partition);
    }

    @Override
    public void removeStale(TopicPartition partition, StaleOffsets stale) {
      current.appendTombstones(partition, stale.tombstones());
      current.deleteSharePartitions(partition, stale.sharedTopics());
      startOffsets().onGrown(partition, added.recentlyGrown(shard.clock().monotonicMs()));
    }

    @Override
    public void onTopicsDeleted(TopicPartition partition, List<DeletedTopic> deleted) {
      current.deleteOffsets(partition, deleted);
      current.deleteSharePartitions(
          partition, deleted.stream().map(DeletedTopic::id).collect(Collectors.toSet()));
    }
  }
}
