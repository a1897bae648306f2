package dev.tidemark.maintenance;

import dev.tidemark.env.Timers;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.logdir.BrokerEpochFiles;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.metadata.MetadataListener;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.partition.HostedLogs;
import dev.tidemark.partition.Partitions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps {@link BrokerEpochFiles} current while the broker runs. Nothing waits for a write: a file
 * with an old epoch only costs eligibility. Owned by the data shard.
 */
public final class BrokerEpochWriter implements MetadataListener {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerEpochWriter.class);
  private static final long RETRY_MS = 1_000;

  private final Timers timers;
  private final HostedLogs logs;
  private final Partitions partitions;
  private final MetadataView view;
  private final LongSupplier brokerEpoch;
  private final Map<Uuid, BrokerEpochFiles.Stored> writtenByDirectory = new HashMap<>();

  /** By topic that syncs, the logs with unsynced records from before it began to. */
  private Map<Uuid, List<Backlog>> backlogs = Map.of();

  private boolean isRetryScheduled;

  private record Backlog(PartitionLog log, long endOffset) {
    boolean isSynced() {
      return log.syncedEndOffset() >= Math.min(endOffset, log.logEndOffset());
    }
  }

  public BrokerEpochWriter(
      Timers timers,
      HostedLogs logs,
      Partitions partitions,
      MetadataView view,
      LongSupplier brokerEpoch) {
    this.timers = timers;
    this.logs = logs;
    this.partitions = partitions;
    this.view = view;
    this.brokerEpoch = brokerEpoch;
  }

  /** Stores the new epoch before log recovery, which may take long and be interrupted. */
  public void onRegistered() {
    for (LogDirectory folder : logs.folders()) {
      write(folder, folder.storedEpoch().syncedTopics());
    }
  }

  @Override
  public void onMetadataUpdate(MetadataDelta delta, MetadataImage image) {
    boolean hasNewTopics =
        delta.topicsDelta() != null && !delta.topicsDelta().createdTopicIds().isEmpty();
    if (hasNewTopics || delta.configsDelta() != null || delta.clusterDelta() != null) {
      refresh();
    }
  }

  /** Writes what has changed; without effect while the logs are not open. */
  public void refresh() {
    if (!logs.isOpen()) {
      return;
    }
    Map<Uuid, List<Backlog>> before = backlogs;
    backlogs = new HashMap<>();
    Set<Uuid> synced = new HashSet<>();
    for (TopicImage topic : view.image().topics().topicsById().values()) {
      if (logs.settings(topic.name()).syncBeforeAck()) {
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
    logs.onlineFolders().forEach(folder -> write(folder, synced));
  }

  private List<Backlog> backlogOf(String topic) {
    List<Backlog> backlog = new ArrayList<>();
    partitions.forEachOf(
        topic, replica -> backlog.add(new Backlog(replica.log(), replica.log().logEndOffset())));
    return backlog;
  }

  private void write(LogDirectory folder, Set<Uuid> syncedTopics) {
    BrokerEpochFiles.Stored stored =
        new BrokerEpochFiles.Stored(brokerEpoch.getAsLong(), syncedTopics);
    if (stored.equals(writtenByDirectory.put(folder.directoryId(), stored))) {
      return;
    }
    logs.failedIn(folder)
        .work()
        .run(
            Checkpoints.QUEUE,
            () -> {
              BrokerEpochFiles.write(folder.directory(), stored);
              return stored;
            },
            (done, failure) -> {
              if (failure != null) {
                LOG.debug("The broker epoch is not stored yet: {}", failure.getMessage());
                writtenByDirectory.remove(folder.directoryId());
                retryLater();
              }
            });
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
