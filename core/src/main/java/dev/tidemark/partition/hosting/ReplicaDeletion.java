package dev.tidemark.partition.hosting;

import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.manifest.LogEditor;
import dev.tidemark.logdir.DirectoryDeletion;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.partition.Partitions;
import dev.tidemark.partition.ReplicaSlot;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.shard.Join;
import java.io.IOException;
import java.util.List;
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
  private final NewLogs newLogs;

  ReplicaDeletion(
      Shard shard,
      HostedLogs logs,
      Partitions partitions,
      MetadataView view,
      ReplicaWithdrawals withdrawals,
      NewLogs newLogs) {
    this.shard = shard;
    this.logs = logs;
    this.partitions = partitions;
    this.view = view;
    this.withdrawals = withdrawals;
    this.newLogs = newLogs;
  }

  /** Deletes the replica of a partition that was reassigned to other brokers. */
  void deleteUnassigned(LogId id) {
    partitions.removePending(id);
    ReplicaSlot slot = partitions.slots().of(id);
    if (slot.state().isHosted() && slot.id().equals(id)) {
      LOG.info("{} is no longer assigned to this broker; its log is deleted", id);
      slot.transitionToClosing();
      closeAndDelete(slot);
    } else {
      deleteOffline(id);
    }
  }

  void deleteTopic(Uuid topicId, @Nullable TopicImage before) {
    boolean isSliceQueued = partitions.slots().firstClosing() != null;
    partitions.removeTopic(topicId).forEach(slot -> slot.replica().stop());
    if (!isSliceQueued) {
      maybeQueueSlice();
    }
    if (before != null && !partitions.slots().offline().isEmpty()) {
      for (int index : new TreeMap<>(before.partitions()).keySet()) {
        deleteOffline(new LogId(before.name(), index, topicId));
      }
    }
  }

  private void maybeQueueSlice() {
    if (partitions.slots().firstClosing() != null) {
      shard.execute(() -> deleteClosing(SLICE));
    }
  }

  /** Deletes up to {@code limit} closing replicas now, and the others in later events. */
  void deleteClosing(int limit) {
    for (int i = 0; i < limit; i++) {
      ReplicaSlot slot = partitions.slots().firstClosing();
      if (slot == null) {
        return;
      }
      closeAndDelete(slot);
    }
    maybeQueueSlice();
  }

  void deleteLostTails(List<Uuid> topicIds) {
    if (!topicIds.isEmpty()) {
      logs.onlineLogDirs().forEach(logDir -> logs.deletionIn(logDir).deleteLostTails(topicIds));
    }
  }

  /** Deletes an offline partition, which frees its directory and its name too. */
  private void deleteOffline(LogId id) {
    if (!partitions.isOffline(id)) {
      return;
    }
    withdrawals.forget(id);
    ReplicaSlot slot = partitions.slots().of(id);
    if (slot.state().defersDeletion()) {
      slot.transitionToOrphaned();
    } else {
      deleteClosed(slot);
    }
  }

  private void closeAndDelete(ReplicaSlot slot) {
    PartitionLog log = slot.replica().log();
    slot.replica().stop();
    LogEditor manifest = log.manifest();
    manifest.rejectCommits();
    boolean isCommitting = !manifest.isCommitted();
    if (isCommitting) { // the rename waits for that sync, and the shard does not
      holderOf(slot)
          .forEach(logDir ->
              logs.failedIn(logDir)
                  .work()
                  .run(
                      PartitionReplica.SYNCS,
                      manifest::awaitCommit,
                      Reply.whenDone(failure -> {})));
    }
    try {
      log.close(false);
    } catch (IOException e) {
      LOG.warn("Failed to close the log of {} before deleting it", slot.id(), e);
    }
    withdrawals.forget(slot.id());
    delete(
        slot,
        holderOf(slot),
        log.syncs().isFlushing() || isCommitting,
        log.config().fileDeleteDelayMs());
  }

  /** Deletes a replica that has no open log, and whose directory no job uses any more. */
  void deleteClosed(ReplicaSlot slot) {
    deleteClosed(slot, holderOf(slot));
  }

  void deleteClosed(ReplicaSlot slot, List<LogDirectory> holders) {
    delete(slot, holders, false, LogConfig.defaults().fileDeleteDelayMs());
  }

  /** Empty if the log directory is missing. The files are found as strays when it is back. */
  private List<LogDirectory> holderOf(ReplicaSlot slot) {
    LogDirectory logDir = logs.logDirOf(slot.id());
    return logDir == null ? List.of() : List.of(logDir);
  }

  private void delete(
      ReplicaSlot slot, List<LogDirectory> holders, boolean isSyncing, long delayMs) {
    slot.transitionToDeleting();
    if (holders.isEmpty()) {
      newLogs.free(slot);
      if (slot.successor() != null) {
        newLogs.createPending();
      }
      return;
    }
    LogId id = slot.id();
    boolean topicExists = view.image().topics().getTopic(id.topicId()) != null;
    Join renamed = Join.of(holders.size(), () -> newLogs.free(slot));
    for (LogDirectory logDir : holders) {
      logs.deletionIn(logDir)
          .delete(
              new DirectoryDeletion.Deletion(id, topicExists, isSyncing, delayMs, renamed::arrive));
    }
  }
}
