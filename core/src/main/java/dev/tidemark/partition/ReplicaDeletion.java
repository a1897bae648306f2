package dev.tidemark.partition;

import dev.tidemark.env.Shard;
import dev.tidemark.log.LogConfig;
import dev.tidemark.log.LogId;
import dev.tidemark.logdir.DirectoryDeletion;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.replica.HostedReplica;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.TopicImage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Deletes the replicas of deleted topics and of partitions that were reassigned elsewhere. */
final class ReplicaDeletion {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaDeletion.class);

  /** Logs of deleted topics that are closed per event. */
  private static final int SLICE = 64;

  private final Shard shard;
  private final HostedLogs logs;
  private final Partitions partitions;
  private final MetadataView view;

  private final ReplicaWithdrawals withdrawals;
  private final DamagedReplicas damaged;

  /** By topic name, replicas that have stopped serving and are yet to be closed. */
  private final Map<String, ArrayDeque<HostedReplica>> stopped = new LinkedHashMap<>();

  ReplicaDeletion(
      Shard shard,
      HostedLogs logs,
      Partitions partitions,
      MetadataView view,
      ReplicaWithdrawals withdrawals,
      DamagedReplicas damaged) {
    this.shard = shard;
    this.logs = logs;
    this.partitions = partitions;
    this.view = view;

    this.withdrawals = withdrawals;
    this.damaged = damaged;
  }

  /** Deletes the replica of a partition that was reassigned to other brokers. */
  void deleteUnassigned(LogId id) {
    HostedReplica replica = partitions.remove(id);
    if (replica != null) {
      LOG.info("{} is no longer assigned to this broker; its log is deleted", id);
      deletePartition(replica);
    } else {
      deleteOffline(id);
    }
  }

  void deleteTopic(Uuid topicId, @Nullable TopicImage before) {
    HostedTopic topic = partitions.removeTopic(topicId);
    if (topic != null) {
      topic.forEachHosted(this::deleteSoon);
    }
    if (before != null && partitions.hasOffline()) {
      for (int index : new TreeMap<>(before.partitions()).keySet()) {
        deleteOffline(new LogId(before.name(), index, topicId));
      }
    }
  }

  private void deleteSoon(HostedReplica replica) {
    if (replica.log().failure() != null) {
      deletePartition(replica); // immediately, or the failed log would be reopened
      return;
    }
    replica.stop();
    if (stopped.isEmpty()) {
      shard.execute(() -> deleteStopped(SLICE));
    }
    stopped.computeIfAbsent(replica.log().id().topic(), topic -> new ArrayDeque<>()).add(replica);
  }

  /** Deletes up to {@code limit} stopped replicas now, and the others in later events. */
  void deleteStopped(int limit) {
    for (int i = 0; i < limit && !stopped.isEmpty(); i++) {
      Map.Entry<String, ArrayDeque<HostedReplica>> first = stopped.entrySet().iterator().next();
      HostedReplica replica = first.getValue().remove();
      deletePartition(replica);
      if (first.getValue().isEmpty()) {
        stopped.remove(first.getKey());
        logs.onNamesFreed();
      }
    }
    if (!stopped.isEmpty()) {
      shard.execute(() -> deleteStopped(SLICE));
    }
  }

  /** True while a deleted topic of the same name has logs that are not closed. */
  boolean occupies(LogId id) {
    return stopped.containsKey(id.topic());
  }

  void deleteLostTails(List<Uuid> topicIds) {
    if (!topicIds.isEmpty()) {
      logs.onlineLogDirs().forEach(logDir -> logs.deletionIn(logDir).deleteLostTails(topicIds));
    }
  }

  /** Deletes an offline partition, which frees its directory and its name too. */
  private void deleteOffline(LogId id) {
    if (partitions.isOffline(id)) {
      partitions.removeOffline(id);
      damaged.forget(id);
      forgetAndDelete(id, false, LogConfig.defaults().fileDeleteDelayMs());
    }
  }

  private void deletePartition(HostedReplica partition) {
    LogId id = partition.log().id();
    partition.stop();
    try {
      partition.log().close(false);
    } catch (IOException e) {
      LOG.warn("Failed to close the log of {} before deleting it", id, e);
    }
    forgetAndDelete(id, partition.log().isFlushing(), partition.log().config().fileDeleteDelayMs());
  }

  /**
   * Deletes the partition's directory. If its log directory is missing, the files are found as
   * strays when that directory is available again.
   */
  private void forgetAndDelete(LogId id, boolean isSyncing, long delayMs) {
    withdrawals.forget(id);
    LogDirectory logDir = logs.logDirOf(id);
    if (logDir != null) {
      boolean deferred =
          logs.moves().deferDeletion(id, home -> deleteDirectory(home, id, isSyncing, delayMs));
      if (!deferred) {
        logs.failedIn(logDir).forget(id, () -> deleteDirectory(logDir, id, isSyncing, delayMs));
      }
    }
  }

  /**
   * Deletes the partition directory once no move or reopening uses it. A new log may be waiting for
   * its name.
   */
  private void deleteDirectory(LogDirectory logDir, LogId id, boolean isSyncing, long delayMs) {
    boolean topicExists = view.image().topics().getTopic(id.topicId()) != null;
    logs.deletionIn(logDir)
        .delete(new DirectoryDeletion.Deletion(id, topicExists, isSyncing, delayMs));
  }
}
