package dev.tidemark.partition.hosting;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Shard;
import dev.tidemark.log.Journal;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import dev.tidemark.logdir.AssignedLog;
import dev.tidemark.logdir.DirectoryDeletion;
import dev.tidemark.logdir.LogCloser;
import dev.tidemark.logdir.LogDirStatus;
import dev.tidemark.logdir.LogDirWork;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.logdir.LogDirectorySet;
import dev.tidemark.logdir.ShardCheckpoint;
import dev.tidemark.membership.LedPartitionCalls;
import dev.tidemark.metadata.MetadataListener;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metadata.TopicConfigs;
import dev.tidemark.partition.Partitions;
import dev.tidemark.partition.ReplicaSlot;
import dev.tidemark.partition.move.LogDirMoves;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.ReplicaContext;
import dev.tidemark.replication.Replication;
import dev.tidemark.shard.Join;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens one shard's share of the logs assigned to this broker and tracks the health of their log
 * directories. Once they are open, passes metadata changes to {@link ReplicaUpdates}. Owned by the
 * data shard; logs are opened in the background.
 */
public final class HostedLogs implements MetadataListener {
  private static final Logger LOG = LoggerFactory.getLogger(HostedLogs.class);

  private final Map<LogDirectory, ReplicaContext> replicaContexts = new LinkedHashMap<>();
  private final Shard shard;
  private final LogDirectorySet logDirs;
  private final Partitions partitions;
  private final TopicConfigs topicConfigs;
  private final Map<LogDirectory, FailedPartitions> failed = new LinkedHashMap<>();
  private final MetadataView view;
  private final PartitionLog.FailureListener failureListener = new Failures();
  private final LogDirMoves moves;
  private final Map<LogDirectory, ShardCheckpoint> checkpoints = new LinkedHashMap<>();
  private final Map<LogDirectory, DirectoryDeletion> deletions = new LinkedHashMap<>();
  private final Map<LogDirectory, Journal> journals = new LinkedHashMap<>();
  private final int nodeId;
  private final Owner owner;
  private final AssignmentCorrections corrections;
  private final Replication replication;
  private final ReplicaRoles roles;
  private final NewLogs newLogs;
  private final DamagedReplicas damaged;
  private final ReplicaWithdrawals withdrawals;
  private final ReplicaDeletion replicaDeletion;
  private final ReplicaUpdates updates;
  private boolean open;
  private boolean stopped;

  /** {@code first} is data shard 0, whose background queues write the shared files. */
  public HostedLogs(
      int nodeId,
      Shard shard,
      Shard first,
      LogDirectorySet logDirs,
      Partitions partitions,
      TopicConfigs topicConfigs,
      MetadataView view,
      LedPartitionCalls calls,
      Replication replication,
      long journalBytes,
      Owner owner) {
    this.shard = shard;
    this.logDirs = logDirs;
    this.partitions = partitions;
    this.topicConfigs = topicConfigs;
    this.view = view;
    this.nodeId = nodeId;
    this.owner = owner;
    this.moves = new LogDirMoves(shard, partitions, new HostedMoves(this, calls, owner));
    this.corrections = new AssignmentCorrections(calls, moves::isMoving, shard.timers());
    this.replication = replication;
    this.roles = new ReplicaRoles(nodeId, view, topicConfigs, replication.followers());
    this.newLogs = new NewLogs(shard, this.logDirs, partitions, corrections, new Creation());
    this.withdrawals = new ReplicaWithdrawals(shard.timers(), roles, calls);
    this.damaged = new DamagedReplicas(shard.timers(), this, partitions, withdrawals);
    this.replicaDeletion = new ReplicaDeletion(shard, this, partitions, view, withdrawals, newLogs);
    this.updates =
        new ReplicaUpdates(shard, partitions, topicConfigs, roles, withdrawals, replicaDeletion);
    FailedPartitions.Port port =
        new HostedRepair(this, shard.inApplicationTime().clock(), calls, owner);
    for (LogDirectory logDir : logDirs.all()) {
      FailedPartitions failedPartitions =
          new FailedPartitions(shard, first, logDir, partitions, withdrawals, port);
      failed.put(logDir, failedPartitions);
      LogDirWork work = failedPartitions.work();
      ShardCheckpoint checkpoint = new ShardCheckpoint(logDir, partitions.share(), work.shared());
      checkpoints.put(logDir, checkpoint);
      deletions.put(
          logDir,
          new DirectoryDeletion(shard.timers(), logDir, work, checkpoint, newLogs::createPending));
      replicaContexts.put(
          logDir, replication.context(work, new ReplicaCheckpoints(checkpoint, partitions)));
      if (journalBytes > 0) {
        journals.put(logDir, HostedJournal.of(shard, logDir, work, partitions, journalBytes));
      }
    }
  }

  /**
   * Stops applying metadata, before the logs are closed. Returns the logs that cannot be closed
   * cleanly, whose partitions are then offline.
   */
  public List<PartitionLog> stop() {
    open = false;
    stopped = true;
    List<PartitionLog> unclean = new ArrayList<>();
    updates.stop();
    replicaDeletion.deleteClosing(Integer.MAX_VALUE);
    moves.stop();
    corrections.stop();
    withdrawals.stop();
    replication.stop();
    journals.values().forEach(Journal::stop);
    failed.values().forEach(logDir -> unclean.addAll(logDir.stop()));
    return unclean;
  }

  /** The moves between log directories. */
  public LogDirMoves moves() {
    return moves;
  }

  /** Receives this shard's storage failures. */
  public interface Owner {
    /** A partition that was serving has gone offline. */
    void wentOffline(LogId id);

    /** This shard has found that a log directory failed; see {@link #onFailedElsewhere}. */
    void onLogDirFailed(LogDirectory logDir, String reason);

    /** The broker must stop, for the given one-line reason. */
    void onFatalError(String reason);
  }

  /** Probes the metadata log's directory, after a failed metadata write. */
  public void suspectMetadataLogDir() {
    if (open) {
      failedIn(logDirs.get(0)).suspect();
    }
  }

  /** Probes all log directories, after a failure that any of them may have caused. */
  public void suspectLogDirs() {
    if (open) {
      failed.values().forEach(FailedPartitions::suspect);
    }
  }

  /**
   * Handles a log directory failure that another shard has found. Each shard then probes the
   * directory itself to detect its recovery.
   */
  public void onFailedElsewhere(LogDirectory logDir, String reason) {
    if (open) {
      failedIn(logDir).failImmediately(reason, false);
    }
  }

  public ShardCheckpoint checkpointIn(LogDirectory logDir) {
    return requireNonNull(checkpoints.get(logDir), logDir.directory().path());
  }

  DirectoryDeletion deletionIn(LogDirectory logDir) {
    newLogs.createDirectories(); // so that no pending creation runs after the deletion
    return requireNonNull(deletions.get(logDir), logDir.directory().path());
  }

  /** See {@link DirectoryDeletion#leaving}. */
  public List<LogId> leaving() {
    return deletions.values().stream().flatMap(one -> one.leaving().stream()).toList();
  }

  ReplicaDeletion deletion() {
    return replicaDeletion;
  }

  public FailedPartitions failedIn(LogDirectory logDir) {
    return requireNonNull(failed.get(logDir), logDir.directory().path());
  }

  public boolean isOpen() {
    return open;
  }

  boolean isStopped() {
    return stopped;
  }

  boolean isClustered() {
    return replication.isClustered();
  }

  /** The log directory that holds the partition, or null. */
  @Nullable LogDirectory logDirOf(LogId id) {
    return logDirs.logDirOf(id);
  }

  /** A topic's current log config. */
  public LogConfig logConfig(String topic) {
    return topicConfigs.of(view.image(), topic).log();
  }

  /** The roles that the metadata assigns. */
  public ReplicaRoles roles() {
    return roles;
  }

  /** Starts serving an opened log. */
  HostedReplica serve(PartitionLog log, long knownHighWatermark) {
    withdrawals.forget(log.id());
    log.status().onFailure(failureListener);
    LogDirectory logDir = logDirs.containing(log);
    ReplicaContext context = requireNonNull(replicaContexts.get(logDir), log.dir().path());
    log.files().useBackground(context.background());
    Journal journal = journals.get(logDir);
    if (journal != null) {
      journal.attach(log);
    }
    HostedReplica replica = roles.createReplica(log, knownHighWatermark, context);
    ReplicaSlot slot = partitions.slots().of(log.id());
    PartitionLeader leader = replica.leader();
    if (leader != null && slot.id().equals(log.id())) {
      leader.succeed(slot.ledEnd());
    }
    partitions.host(replica);
    return replica;
  }

  /** Creates an empty log to replace one that was set aside. */
  void recreate(LogId id, Uuid directoryId) {
    partitions.addPending(new AssignedLog(id, directoryId, logConfig(id.topic())));
    newLogs.createPending();
  }

  /** Whether the replica is known to have lost its files. */
  boolean isDamaged(LogId id) {
    ReplicaSlot slot = partitions.slots().of(id);
    return slot.id().equals(id) && slot.state().isDamaged() && !slot.damage().isDetached();
  }

  public void setPatcher(LogPatcher patcher) {
    damaged.setPatcher(patcher);
  }

  /** A replica is damaged, and can be repaired only from its leader. */
  void onDamaged(ReplicaSlot slot, boolean isCondemned) {
    if (replication.isClustered()) {
      damaged.add(slot, false, isCondemned);
    } else {
      slot.transitionToUnavailable();
    }
  }

  /** Schedules the deletion of a partition directory that has been renamed. */
  public void deleteLater(LogDirectory logDir, String name) {
    deletionIn(logDir).deleteLater(name, LogConfig.defaults().fileDeleteDelayMs());
  }

  public List<LogDirectory> logDirs() {
    return logDirs.all();
  }

  /** The status of each log directory, for admin requests. */
  public List<LogDirStatus> logDirStatuses() {
    return logDirs.all().stream()
        .map(logDir ->
            new LogDirStatus(
                logDir.directory(),
                !failedIn(logDir).isLogDirFailed(),
                logDir::holds,
                failedIn(logDir).work(),
                logDir.copySpace().waiting()))
        .toList();
  }

  /** True while this shard serves nothing from a failed directory; callable from any thread. */
  public boolean isOffline(LogDirectory logDir) {
    return failedIn(logDir).isOffline();
  }

  /** The log directories that have not failed. */
  public List<LogDirectory> onlineLogDirs() {
    return logDirs.all().stream().filter(logDir -> !failedIn(logDir).isLogDirFailed()).toList();
  }

  /**
   * Runs {@code then} once all queued syncs and renames have completed on the shard. Failed log
   * directories are skipped.
   */
  public void afterSyncs(Runnable then) {
    List<LogDirectory> online = onlineLogDirs();
    Join join = Join.of(online.size(), then);
    for (LogDirectory logDir : online) {
      LogDirWork work = failedIn(logDir).work();
      Runnable afterFlushes =
          () ->
              work.afterQueued(
                  PartitionLeader.SYNCS, () -> deletionIn(logDir).whenIdle(join::arrive));
      Journal journal = journals.get(logDir);
      if (journal == null) {
        afterFlushes.run();
      } else {
        journal.afterWrites(afterFlushes);
      }
    }
  }

  /**
   * Opens the logs that {@code image} assigns to this shard, applies any newer metadata, then calls
   * {@code done} on the shard with their number. Logs that are known to be unchanged are not read,
   * and new logs are created lazily.
   */
  public void openAll(MetadataImage image, IntConsumer done) {
    List<AssignedLog> assigned =
        AssignedLog.allOf(image, nodeId, partitions.share(), this::logConfig);
    partitions.setLogFactory(newLogs::createLog, newLogs::afterCreation);
    StartupLogs startup =
        new StartupLogs(shard, this, logDirs, partitions, withdrawals, corrections);
    assigned.forEach(startup::add);
    moves.removeStaleCopies(assigned);
    LogDirectory first = logDirs.get(0);
    replication
        .losses()
        .persistIn(first.directory(), partitions.share(), failedIn(first).work().shared());
    startup.openAll(() -> {
      if (stopped) {
        return;
      }
      open = true;
      updates.catchUp(image, view.image());
      corrections.maybeSend();
      for (LogDirectory logDir : logDirs.all()) {
        logDir.retainCheckpointEntries(id -> !partitions.owns(id) || partitions.isOffline(id));
      }
      newLogs.createPending();
      damaged.repair();
      done.accept(assigned.size());
    });
  }

  /**
   * Marks a partition as offline because its log could not be opened. A damaged log must be copied
   * from another replica; any other failure may be transient, so opening is retried.
   */
  void wentOffline(LogId id, IOException reason) {
    ReplicaSlot slot = withdrawUnopened(id, reason);
    LogDirectory logDir = logDirs.logDirOf(id);
    if (reason instanceof CorruptLogException) {
      onDamaged(slot, false);
    } else if (logDir != null) {
      failedIn(logDir).onOpenFailed(slot);
    } else {
      slot.transitionToUnavailable();
    }
  }

  /** Marks a partition as offline because its log directory is no longer configured. */
  void onDetached(LogId id, IOException reason) {
    damaged.add(withdrawUnopened(id, reason), true, false);
  }

  private ReplicaSlot withdrawUnopened(LogId id, IOException reason) {
    LOG.error(
        "{} cannot be opened and stays offline; other partitions are unaffected: {}",
        id,
        reason.getMessage());
    ReplicaSlot slot = partitions.slots().of(id);
    slot.setOfflineReason(String.valueOf(reason.getMessage()));
    withdrawals.onOffline(id);
    return slot;
  }

  /** The operations that {@link NewLogs} needs. */
  private final class Creation implements NewLogs.Port {
    @Override
    public boolean isOpen() {
      return open;
    }

    @Override
    public boolean isAssigned(LogId id) {
      return roles.isAssigned(id);
    }

    @Override
    public LogConfig logConfig(String topic) {
      return HostedLogs.this.logConfig(topic);
    }

    @Override
    public LogDirWork work(LogDirectory logDir) {
      return failedIn(logDir).work();
    }

    @Override
    public HostedReplica serve(PartitionLog log) {
      return HostedLogs.this.serve(log, 0);
    }

    @Override
    public void wentOffline(LogId id, IOException reason) {
      ReplicaSlot slot = partitions.slots().of(id);
      HostedReplica replica = slot.state().isHosted() ? slot.replica() : null;
      HostedLogs.this.wentOffline(id, reason);
      if (replica != null) {
        withdrawals.onOfflineAfterServing(id);
        replica.stop();
        LogCloser.closeQuietly(replica.log());
        owner.wentOffline(id);
      }
    }
  }

  /**
   * Handles log failures in a separate event, because the log reports them from within the failed
   * operation.
   */
  private final class Failures implements PartitionLog.FailureListener {
    @Override
    public void onFailed(PartitionLog log) {
      later(log, logDir -> logDir.onLogFailed(log));
    }

    @Override
    public void onReadFailed(PartitionLog log) {
      later(log, FailedPartitions::suspect);
    }

    private void later(PartitionLog log, Consumer<FailedPartitions> then) {
      shard.execute(() -> {
        LogDirectory logDir = logDirs.logDirOf(log.id());
        if (partitions.replicaOf(log) != null && logDir != null) {
          then.accept(failedIn(logDir));
        }
      });
    }
  }

  @Override
  public void onMetadataUpdate(MetadataDelta delta, MetadataImage image) {
    TopicConfigs.Changed changed = topicConfigs.onMetadataUpdate(delta);
    if (!open) {
      return; // openAll catches up with the latest image
    }
    if (delta.topicsDelta() != null) {
      updates.applyTopics(image, delta.topicsDelta());
      newLogs.createPending();
    }
    updates.applyConfigs(image, changed);
    if (delta.clusterDelta() != null && replication.isClustered()) {
      partitions.forEachLeader(PartitionLeader::onBrokersChanged);
    }
  }
}
