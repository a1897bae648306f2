package dev.tidemark.maintenance;

import dev.tidemark.env.Timers;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.metadata.HiddenConfigs;
import dev.tidemark.metadata.MetadataListener;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.partition.Partitions;
import dev.tidemark.partition.hosting.HostedLogs;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;

/**
 * Finds the topics for which this shard has synced all acknowledged records, and reports them to
 * the {@link BrokerEpochWriter}. Owned by the data shard.
 */
public final class SyncedTopics implements MetadataListener {
  private static final long RETRY_MS = 1_000;

  private final Timers timers;
  private final HostedLogs logs;
  private final Partitions partitions;
  private final MetadataView view;
  private final Consumer<Set<Uuid>> listener;

  /**
   * For each topic that syncs before acknowledging, the logs with unsynced records from before that
   * config applied.
   */
  private Map<Uuid, List<Backlog>> backlogs = Map.of();

  private boolean isRetryScheduled;

  private record Backlog(PartitionLog log, long endOffset) {
    boolean isSynced() {
      return log.syncs().durableEndOffset() >= Math.min(endOffset, log.logEndOffset());
    }
  }

  /**
   * {@code listener} receives the synced topics, as a set that is never modified. It is also called
   * after each new broker registration.
   */
  public SyncedTopics(
      Timers timers,
      HostedLogs logs,
      Partitions partitions,
      MetadataView view,
      Consumer<Set<Uuid>> listener) {
    this.timers = timers;
    this.logs = logs;
    this.partitions = partitions;
    this.view = view;
    this.listener = listener;
  }

  @Override
  public void onMetadataUpdate(MetadataDelta delta, MetadataImage image) {
    boolean hasNewTopics =
        delta.topicsDelta() != null && !delta.topicsDelta().createdTopicIds().isEmpty();
    if (hasNewTopics || HiddenConfigs.changesOtherConfigs(delta) || delta.clusterDelta() != null) {
      refresh();
    }
  }

  /** Reports the topics. Does nothing while the logs are not open. */
  public void refresh() {
    if (!logs.isOpen()) {
      return;
    }
    Map<Uuid, List<Backlog>> before = backlogs;
    backlogs = new HashMap<>();
    Set<Uuid> synced = new HashSet<>();
    for (TopicImage topic : view.image().topics().topicsById().values()) {
      if (logs.logConfig(topic.name()).syncBeforeAck()) {
        List<Backlog> backlog =
            before.containsKey(topic.id()) ? before.get(topic.id()) : backlogOf(topic.name());
        backlog.removeIf(one -> one.isSynced() || partitions.replicaOf(one.log) == null);
        backlogs.put(topic.id(), backlog);
        if (backlog.isEmpty()) {
          synced.add(topic.id());
        } else {
          retryLater();
        }
      }
    }
    listener.accept(synced);
  }

  private List<Backlog> backlogOf(String topic) {
    List<Backlog> backlog = new ArrayList<>();
    partitions.forEachOf(
        topic, replica -> backlog.add(new Backlog(replica.log(), replica.log().logEndOffset())));
    return backlog;
  }

  private void retryLater() {
    if (!isRetryScheduled) {
      isRetryScheduled = true;
      timers.schedule(
          RETRY_MS,
          () -> {
            isRetryScheduled = false;
            refresh();
          });
    }
  }
}
