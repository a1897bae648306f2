package dev.tidemark.group;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Shard;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.shard.Failures;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.NotCoordinatorException;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRuntime;
import org.apache.kafka.coordinator.common.runtime.Deserializer;
import org.apache.kafka.coordinator.common.runtime.SmallBatchBuffers;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard.DeletedTopic;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.image.TopicsDelta;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads and unloads the partitions of a coordinator's topic as this broker gains and loses their
 * leadership, and reloads one whose state in memory may be wrong. Owned by the data shard.
 */
final class CoordinatorPartitions {
  private static final Logger LOG = LoggerFactory.getLogger(CoordinatorPartitions.class);
  private static final long LOAD_RETRY_BACKOFF_MS = 5_000;
  private static final long ROLLBACK_DELAY_MS = 1_000;

  /** One of Kafka's coordinators. Each method only schedules an event of its runtime. */
  interface Coordinator {
    CoordinatorRuntime<?, ?> runtime();

    void onElection(int partition, int leaderEpoch);

    void onResignation(int partition);

    /** Removes what a load has found of topics that no longer exist. */
    void removeStale(TopicPartition partition, StaleOffsets stale);

    void onTopicsDeleted(TopicPartition partition, List<DeletedTopic> deleted);

    /** Called a moment after appends have failed, and the runtime has rolled their changes back. */
    default void afterRollback(TopicPartition partition) {}
  }

  private final String topic;
  private final int nodeId;
  private final OffsetsPartitions partitions;
  private final MetadataView view;
  private final Shard shard;
  private final ShardEvents events;
  private final OffsetsWriter writer;
  private final Map<Integer, OffsetsLeadership> elected = new TreeMap<>();
  private final Set<Integer> rolledBack = new HashSet<>();
  private @Nullable Coordinator coordinator;
  private @Nullable Uuid topicId;
  private boolean stopped;

  CoordinatorPartitions(
      String topic,
      int nodeId,
      OffsetsPartitions partitions,
      MetadataView view,
      Shard shard,
      ToIntFunction<String> maxMessageBytes) {
    this.topic = topic;
    this.nodeId = nodeId;
    this.partitions = partitions;
    this.view = view;
    this.shard = shard;
    this.events = new ShardEvents(shard, new DetourListener());
    this.writer = new OffsetsWriter(partitions, maxMessageBytes, this::onAppendRejected);
  }

  ShardEvents events() {
    return events;
  }

  OffsetsWriter writer() {
    return writer;
  }

  /** Touches none of the shard's state, so it can run in the background. */
  OffsetsLoader newLoader(Deserializer<CoordinatorRecord> deserializer) {
    return new OffsetsLoader(
        partitions, shard, events, deserializer, view, new LoadListener(), topic);
  }

  /** Loads the partitions that this broker leads now. */
  void start(Coordinator started) {
    coordinator = started;
    applyLeadership(view.image());
  }

  /** Returns -1 unless this broker leads the partition. */
  int leaderEpoch(int partition) {
    OffsetsLeadership leadership = stopped ? null : elected.get(partition);
    return leadership == null ? -1 : leadership.leaderEpoch();
  }

  /** The partitions that this broker leads, loaded or not. */
  List<TopicPartition> all() {
    return elected.keySet().stream().map(id -> new TopicPartition(topic, id)).toList();
  }

  /** Rejects all further appends. */
  void stop() {
    stopped = true;
    writer.fenceAll();
  }

  /** Resigns from a partition whose log has failed. It is loaded again in its next leader epoch. */
  void onOffline(String offlineTopic, int partition) {
    if (!stopped && offlineTopic.equals(topic) && elected.remove(partition) != null) {
      resign(partition);
    }
  }

  void onTopicsDeleted(TopicsDelta topics) {
    List<DeletedTopic> deleted =
        topics.deletedTopicIds().stream()
            .sorted()
            .map(id -> topics.image().getTopic(id))
            .filter(Objects::nonNull)
            .map(one -> new DeletedTopic(one.id(), one.name()))
            .toList();
    elected.forEach((id, leadership) -> {
      if (leadership.isLoading()) {
        leadership.defer(deleted);
      } else {
        removeDeleted(new TopicPartition(topic, id), deleted);
      }
    });
  }

  private void onAppendRejected(TopicPartition partition) {
    int id = partition.partition();
    if (!rolledBack.contains(id)) {
      shard
          .timers()
          .schedule(
              ROLLBACK_DELAY_MS,
              () -> {
                rolledBack.remove(id);
                if (!stopped && elected.containsKey(id)) {
                  coordinator().afterRollback(partition);
                }
              });
      rolledBack.add(id);
    }
  }

  private void removeDeleted(TopicPartition partition, List<DeletedTopic> deleted) {
    if (!deleted.isEmpty()) {
      coordinator().onTopicsDeleted(partition, deleted);
    }
  }

  void applyLeadership(MetadataImage image) {
    TopicImage known = image.topics().getTopic(topic);
    Map<Integer, Integer> led = new TreeMap<>();
    if (known != null) {
      known.partitions().forEach((id, partition) -> addIfLed(led, id, partition));
    }
    // One update can delete and recreate the topic, with the same leaders and leader epochs.
    boolean isSameTopic = known != null && known.id().equals(topicId);
    topicId = known == null ? null : known.id();
    for (int id :
        elected.keySet().stream().filter(id -> !isSameTopic || !led.containsKey(id)).toList()) {
      elected.remove(id);
      resign(id);
    }
    led.forEach((id, epoch) -> {
      OffsetsLeadership leadership = elected.computeIfAbsent(id, key -> new OffsetsLeadership());
      if (leadership.updateEpoch(epoch)) {
        load(id, leadership);
      }
    });
  }

  private void addIfLed(Map<Integer, Integer> led, int id, PartitionRegistration partition) {
    if (partition.leader == nodeId) {
      led.put(id, partition.leaderEpoch);
    }
  }

  private Coordinator coordinator() {
    return requireNonNull(coordinator, "the coordinator has not started");
  }

  /**
   * Skips the load if the leadership ends while its event is queued. It would otherwise run for the
   * next leadership, beside that one's own load, and the runtime would serve the partition as soon
   * as either has finished.
   */
  private void load(int partition, OffsetsLeadership leadership) {
    Failures.contain(
        () -> queueLoad(partition, leadership),
        e -> {
          LOG.error("The load of {}-{} did not start; will retry", topic, partition, e);
          retryLater(partition, leadership);
        });
  }

  private void queueLoad(int partition, OffsetsLeadership leadership) {
    events.divert(
        () -> {
          coordinator().onElection(partition, leadership.leaderEpoch());
          return leadership;
        },
        load ->
            events.afterQueued(
                load.key(),
                () -> {
                  if (leadership.equals(elected.get(partition))) {
                    ShardEvents.run(load);
                    // Kafka's runtime only logs an election's exception.
                    if (!leadership.hasLoadStarted()) {
                      retryLater(partition, leadership);
                    }
                  }
                }));
  }

  private void retryLater(int partition, OffsetsLeadership failed) {
    int epoch = failed.leaderEpoch();
    shard
        .timers()
        .schedule(
            LOAD_RETRY_BACKOFF_MS,
            () -> {
              if (!stopped
                  && failed.equals(elected.get(partition))
                  && failed.leaderEpoch() == epoch) {
                reload(partition, failed);
              }
            });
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
    resign(partition);
    load(partition, next);
  }

  private void resign(int partition) {
    writer.fence(new TopicPartition(topic, partition));
    coordinator().onResignation(partition);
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
    public void onLoaded(TopicPartition partition, long endOffset, StaleOffsets stale) {
      OffsetsLeadership leadership = leadership(partition.partition());
      if (coordinator != null && leadership != null) {
        SmallBatchBuffers.install(coordinator.runtime(), partition);
        writer.open(partition, endOffset);
        coordinator.removeStale(partition, stale);
        removeDeleted(partition, leadership.finishLoading());
        // Completes after the queued events, with an error unless the partition is active.
        var probe =
            coordinator
                .runtime()
                .scheduleReadOperation("probe", partition, (state, offset) -> true);
        reloadUnlessActive(probe, partition.partition(), leadership);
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
            if (failure instanceof NotCoordinatorException && loaded.leaderEpoch() == epoch) {
              retryLater(partition, loaded);
            }
          });
    }

    @Override
    public void onFailed(int partition) {
      OffsetsLeadership failed = leadership(partition);
      if (failed != null) {
        retryLater(partition, failed);
      }
    }
  }
}
