package dev.tidemark.maintenance;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.logdir.BrokerEpochFiles;
import dev.tidemark.logdir.LogDirWork;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.logdir.SharedQueues;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps {@link BrokerEpochFiles} current while the broker runs. Nothing waits for a write: if a
 * file still has an old epoch at the next startup, the only consequence is that the broker's
 * replicas are not eligible as leaders until they are in sync again. One per node, owned by data
 * shard 0.
 */
public final class BrokerEpochWriter {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerEpochWriter.class);
  private static final long RETRY_MS = 1_000;

  private final Shard shard;
  private final int shardCount;
  private final Supplier<List<LogDirectory>> writable;
  private final LongSupplier brokerEpoch;
  private final Map<Integer, Set<Uuid>> syncedByShard = new HashMap<>();
  private final Map<Uuid, BrokerEpochFiles.Stored> writtenByDirectory = new HashMap<>();
  private boolean isRetryScheduled;

  /** {@code writable} supplies the online directories, or none once the shutdown has started. */
  public BrokerEpochWriter(
      Shard shard,
      int shardCount,
      Supplier<List<LogDirectory>> writable,
      LongSupplier brokerEpoch) {
    this.shard = shard;
    this.shardCount = shardCount;
    this.writable = writable;
    this.brokerEpoch = brokerEpoch;
  }

  /** Stores the new epoch before log recovery, which may take long and be interrupted. */
  public void onRegistered(List<LogDirectory> logDirs) {
    logDirs.forEach(logDir -> write(logDir, logDir.storedEpoch().syncedTopics()));
  }

  /** Updates one shard's {@link SyncedTopics}. A topic is stored once all shards report it. */
  public void onSynced(int shardIndex, Set<Uuid> topics) {
    syncedByShard.put(shardIndex, topics);
    refresh();
  }

  private void refresh() {
    if (syncedByShard.size() == shardCount) {
      Set<Uuid> synced = new HashSet<>(requireNonNull(syncedByShard.get(0)));
      syncedByShard.values().forEach(synced::retainAll);
      writable.get().forEach(logDir -> write(logDir, synced));
    }
  }

  private void write(LogDirectory logDir, Set<Uuid> syncedTopics) {
    BrokerEpochFiles.Stored stored =
        new BrokerEpochFiles.Stored(brokerEpoch.getAsLong(), syncedTopics);
    if (stored.equals(writtenByDirectory.put(logDir.directoryId(), stored))) {
      return;
    }
    new SharedQueues(shard, shard, logDir.directory())
        .run(
            LogDirWork.CHECKPOINTS,
            () -> {
              BrokerEpochFiles.write(logDir.directory(), stored);
              return stored;
            },
            Reply.whenDone(failure -> {
              if (failure != null) {
                LOG.debug("The broker epoch is not stored yet: {}", failure.getMessage());
                writtenByDirectory.remove(logDir.directoryId());
                retryLater();
              }
            }));
  }

  private void retryLater() {
    if (!isRetryScheduled) {
      isRetryScheduled = true;
      shard
          .timers()
          .schedule(
              RETRY_MS,
              () -> {
                isRetryScheduled = false;
                refresh();
              });
    }
  }
}
