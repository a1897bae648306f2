package dev.tidemark.partition;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Shard;
import dev.tidemark.log.CorruptLog;
import dev.tidemark.log.LogId;
import dev.tidemark.log.LogSettings;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.logdir.AssignedLog;
import dev.tidemark.logdir.DirectoryDeletion;
import dev.tidemark.logdir.LogCloser;
import dev.tidemark.logdir.LogDirStatus;
import dev.tidemark.logdir.LogDirWork;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.logdir.LogDirectorySet;
import dev.tidemark.logdir.LogOpener;
import dev.tidemark.logdir.MissingLogDirectoryException;
import dev.tidemark.logdir.ShardCheckpoint;
import dev.tidemark.membership.LedPartitionCalls;
import dev.tidemark.metadata.MetadataListener;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metadata.TopicConfigs;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.ReplicaContext;
import dev.tidemark.replication.Replication;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.DirectoryId;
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
  private final LogDirectorySet folders;
  private final Partitions partitions;
  private final TopicConfigs topicConfigs;
  private final Map<LogDirectory, FailedPartitions> failed = new LinkedHashMap<>();
  private final MetadataView view;
  private final PartitionLog.FailureListener failureListener = new Failures();
  private final LogDirMoves moves;
  private final Map<LogDirectory, ShardCheckpoint> checkpoints = new LinkedHashMap<>();
  private final Map<LogDirectory, DirectoryDeletion> deletions = new LinkedHashMap<>();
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
      LogDirectorySet folders,
      Partitions partitions,
      TopicConfigs topicConfigs,
      MetadataView view,
      LedPartitionCalls epochs,
      Replication replication,
      Owner owner) {
    this.shard = shard;
    this.folders = folders;
    this.partitions = partitions;
    this.topicConfigs = topicConfigs;
    this.view = view;
    this.nodeId = nodeId;
    this.owner = owner;
    this.moves = new LogDirMoves(shard, partitions, new HostedMoves(this, epochs, owner));
    this.corrections = new AssignmentCorrections(epochs, moves::isMoving, shard.timers());
    this.replication = replication;
    this.roles = new ReplicaRoles(nodeId, view, topicConfigs, replication.followers());
    this.newLogs = new NewLogs(shard, this.folders, partitions, corrections, new Creation());
    this.withdrawals = new ReplicaWithdrawals(shard.timers(), roles, epochs);
    this.damaged = new DamagedReplicas(shard.timers(), this, partitions, withdrawals);
    this.replicaDeletion = new ReplicaDeletion(shard, this, partitions, view, withdrawals, damaged);
    this.updates =
        new ReplicaUpdates(shard, partitions, topicConfigs, roles, withdrawals, replicaDeletion);
    FailedPartitions.Port port =
        new HostedRepair(this, shard.inApplicationTime().clock(), epochs, owner);
    for (LogDirectory folder : folders.all()) {
      FailedPartitions repaired =
          new FailedPartitions(shard, first, folder, partitions, withdrawals, port);
      failed.put(folder, repaired);
      LogDirWork work = repaired.work();
      ShardCheckpoint checkpoint = new ShardCheckpoint(folder, partitions.share(), work.shared());
      checkpoints.put(folder, checkpoint);
      deletions.put(
          folder,
          new DirectoryDeletion(shard.timers(), folder, work, checkpoint, this::onNamesFreed));
      replicaContexts.put(
          folder, replication.context(work, new ReplicaCheckpoints(checkpoint, partitions)));
    }
  }

  /** Stops applying metadata, before the logs are closed. Returns the logs that cannot be closed cleanly, whose partitions are then offline. */
  public List<PartitionLog> stop() {
    open = false;
    stopped = true;
    List<PartitionLog> unclean = new ArrayList<>();
    updates.stop();
    replicaDeletion.deleteStopped(Integer.MAX_VALUE);
    moves.stop();
    corrections.stop();
    withdrawals.stop();
    replication.stop();
    failed.values().forEach(folder -> unclean.addAll(folder.stop()));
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
    void folderFailed(LogDirectory folder, String why);

    /** The broker must stop, for the given one-line reason. */
    void cannotGoOn(String why);
  }

  /** Probes the metadata log's directory, after a failed metadata write. */
  public void suspectMetadataFolder() {
    if (open) {
      failedIn(folders.get(0)).suspect();
    }
  }

  /** Probes all log directories, after a failure that any of them may have caused. */
  public void suspectFolders() {
    if (open) {
      failed.values().forEach(FailedPartitions::suspect);
    }
  }

  /** Another shard has found that a log directory failed. Each shard recovers by its own probes. */
  public void onFailedElsewhere(LogDirectory folder, String why) {
    if (open) {
      failedIn(folder).failAtOnce(why, false);
    }
  }

  public ShardCheckpoint checkpointIn(LogDirectory folder) {
    return requireNonNull(checkpoints.get(folder), folder.directory().path());
  }

  DirectoryDeletion deletionIn(LogDirectory folder) {
    newLogs.createDirectories(); // a directory is created before it is deleted
    return requireNonNull(deletions.get(folder), folder.directory().path());
  }

  /** See {@link DirectoryDeletion#leaving}. */
  public List<LogId> leaving() {
    return deletions.values().stream().flatMap(one -> one.leaving().stream()).toList();
  }

  void onNamesFreed() {
    newLogs.retryDelayed();
  }

  public FailedPartitions failedIn(LogDirectory folder) {
    return requireNonNull(failed.get(folder), folder.directory().path());
  }

  public boolean isOpen() {
    return open;
  }

  /** The log directory that holds the partition, or null. */
  @Nullable LogDirectory holding(LogId id) {
    return folders.holding(id);
  }

  /** A topic's current log config. */
  public LogSettings settings(String topic) {
    return topicConfigs.of(view.image(), topic).log();
  }

  /** The roles that the metadata assigns. */
  public ReplicaRoles roles() {
    return roles;
  }

  /** Starts serving an opened log. */
  HostedReplica serve(PartitionLog log, long knownHighWatermark) {
    withdrawals.forget(log.id());
    log.onFailure(failureListener);
    LogDirectory folder = folders.containing(log);
    ReplicaContext context = requireNonNull(replicaContexts.get(folder), log.folder().path());
    HostedReplica replica = roles.begin(log, knownHighWatermark, context);
    partitions.host(replica);
    return replica;
  }

  /** Creates an empty log to replace one that was set aside. */
  void makeAnew(LogId id, Uuid directoryId) {
    partitions.await(new AssignedLog(id, directoryId, settings(id.topic())));
    newLogs.makeAwaited();
  }

  boolean isDamaged(LogId id) {
    return damaged.isDamaged(id);
  }

  /** An offline replica is damaged, and can be repaired only by a copy from its leader. */
  void onDamaged(LogId id) {
    if (replication.hasOthers()) {
      damaged.add(id);
    }
  }

  /** Schedules the deletion of a partition directory that has been renamed. */
  public void deleteLater(LogDirectory folder, String name) {
    deletionIn(folder).deleteLater(name, LogSettings.defaults().fileDeleteDelayMs());
  }

  public List<LogDirectory> folders() {
    return folders.all();
  }

  /** The status of each log directory, for admin requests. */
  public List<LogDirStatus> logDirs() {
    return folders.all().stream()
        .map(
            folder ->
                new LogDirStatus(
                    folder.directory(),
                    !failedIn(folder).isFolderFailed(),
                    folder::holds,
                    failedIn(folder).work()))
        .toList();
  }

  /** True while this shard serves nothing from a failed directory; callable from any thread. */
  public boolean isOffline(LogDirectory folder) {
    return failedIn(folder).isOffline();
  }

  /** The log directories that have not failed. */
  public List<LogDirectory> onlineFolders() {
    return folders.all().stream().filter(folder -> !failedIn(folder).isFolderFailed()).toList();
  }

  /** Runs {@code then} once all queued syncs and renames have completed on the shard. Failed log directories are skipped. */
  public void afterSyncs(Runnable then) {
    List<LogDirectory> online = onlineFolders();
    int[] left = {online.size()};
    Runnable next =
        () -> {
          if (--left[0] == 0) {
            then.run();
          }
        };
    for (LogDirectory folder : online) {
      failedIn(folder)
          .work()
          .afterQueued(PartitionLeader.SYNCS, () -> deletionIn(folder).whenIdle(next));
    }
  }

  /** Opens the logs that {@code image} assigns to this shard, applies any newer metadata, then calls {@code done} on the shard. Logs that are known to be unchanged are not read, and new logs are created lazily. */
  public void openAll(MetadataImage image, Runnable done) {
    long beganMs = shard.clock().monotonicMs();
    List<AssignedLog> assigned =
        AssignedLog.allOf(image, nodeId, partitions.share(), this::settings);
    partitions.makeAwaitedBy(newLogs);
    LogOpener opener = new LogOpener(shard, this::onOpened);
    for (AssignedLog one : assigned) {
      try {
        LogDirectory folder = folders.locate(one.id(), one.directoryId());
        folder.requireNotMissing(one.id());
        if (isNew(folder, one.id())) {
          partitions.await(one);
        } else {
          folder.added(one.id());
          opener.add(one, folder, roles.isReplicated(one.id()), roles.lastLedEpoch(one.id()));
          corrections.found(one, folder);
        }
      } catch (MissingLogDirectoryException e) {
        onMissingDirectory(one, e);
      } catch (IOException e) {
        wentOffline(one.id(), e);
      }
    }
    moves.removeLeftCopies(assigned);
    LogDirectory first = folders.get(0);
    replication
        .losses()
        .keepIn(first.directory(), partitions.share(), failedIn(first).work().shared());
    opener.openAll(
        () -> {
          if (stopped) {
            return;
          }
          open = true;
          updates.catchUp(image, view.image());
          long tookMs = shard.clock().monotonicMs() - beganMs;
          LOG.info("Loaded {} logs in {}ms", assigned.size(), tookMs);
          corrections.tell();
          for (LogDirectory folder : folders.all()) {
            folder.forgetKnown(id -> !partitions.owns(id) || partitions.isOffline(id));
          }
          newLogs.makeAwaited();
          damaged.repair();
          done.run();
        });
  }

  /** A newly formatted log directory means that the old one is gone; merely omitting the old one may be a mistake. */
  private void onMissingDirectory(AssignedLog assigned, MissingLogDirectoryException why) {
    LogId id = assigned.id();
    if (!replication.hasOthers() || folders.isAnyLeftOut()) {
      wentOffline(id, why);
    } else if (folders.isAnyNew() && withdrawals.isWithdrawn(id)) {
      LOG.warn(
          "The log directory of {} was replaced; {}",
          id,
          roles.isReplicated(id)
              ? "it is copied from its leader"
              : "it has no other replica and restarts empty");
      partitions.await(new AssignedLog(id, DirectoryId.UNASSIGNED, assigned.settings()));
    } else {
      wentOffline(id, why);
      damaged.addDetached(id);
    }
  }

  private static boolean isNew(LogDirectory folder, LogId id) {
    return !folder.holds(id) && !folder.isKnownAs(id);
  }

  private void onOpened(
      AssignedLog assigned, @Nullable PartitionLog log, @Nullable Throwable failure) {
    if (stopped) {
      if (log != null) {
        LogCloser.closeUnneeded(log);
      }
      return;
    }
    if (log != null) {
      try {
        if (replication.hasOthers()) {
          withdrawals.admit(log);
        }
      } catch (IOException e) {
        LogCloser.closeUnneeded(log);
        wentOffline(assigned.id(), e);
        return;
      }
      LogDirectory folder = folders.containing(log);
      HostedReplica unused = serve(log, folder.knownHighWatermark(assigned.id()));
      return;
    }
    wentOffline(
        assigned.id(),
        failure instanceof IOException known
            ? known
            : new IOException(String.valueOf(failure), failure));
  }

  /** A damaged log needs another replica; any other failure may be transient. */
  private void wentOffline(LogId id, IOException why) {
    LOG.error(
        "{} cannot be opened and stays offline; other partitions are unaffected: {}", id, why.getMessage());
    partitions.addOffline(id, String.valueOf(why.getMessage()));
    withdrawals.onOffline(id);
    LogDirectory folder = folders.holding(id);
    if (folder != null && !(why instanceof CorruptLog)) {
      failedIn(folder).openingFailed(id);
    } else if (why instanceof CorruptLog) {
      onDamaged(id);
    }
  }

  /** The operations that {@link NewLogs} needs. */
  private final class Creation implements NewLogs.Port {
    @Override
    public boolean isOpen() {
      return open;
    }

    @Override
    public boolean isOccupied(LogId id) {
      return replicaDeletion.occupies(id)
          || moves.occupies(id)
          || damaged.occupies(id)
          || deletions.values().stream().anyMatch(one -> one.occupies(id))
          || failed.values().stream().anyMatch(one -> one.occupies(id));
    }

    @Override
    public boolean isAssigned(LogId id) {
      return roles.isAssigned(id);
    }

    @Override
    public LogSettings settings(String topic) {
      return HostedLogs.this.settings(topic);
    }

    @Override
    public LogDirWork work(LogDirectory folder) {
      return failedIn(folder).work();
    }

    @Override
    public HostedReplica serve(PartitionLog log) {
      return HostedLogs.this.serve(log, 0);
    }

    @Override
    public void wentOffline(LogId id, IOException why) {
      HostedReplica replica = partitions.remove(id);
      HostedLogs.this.wentOffline(id, why);
      if (replica != null) {
        withdrawals.onOfflineAfterServing(id);
        replica.stop();
        LogCloser.closeUnneeded(replica.log());
        owner.wentOffline(id);
      }
    }
  }

  /** Called from within the log, so the failure is handled in a separate event. */
  private final class Failures implements PartitionLog.FailureListener {
    @Override
    public void onFailed(PartitionLog log) {
      later(log, folder -> folder.logFailed(log));
    }

    @Override
    public void onReadFailed(PartitionLog log) {
      later(log, FailedPartitions::suspect);
    }

    private void later(PartitionLog log, Consumer<FailedPartitions> then) {
      shard.execute(
          () -> {
            LogDirectory folder = folders.holding(log.id());
            if (partitions.replicaOf(log) != null && folder != null) {
              then.accept(failedIn(folder));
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
      newLogs.makeAwaited();
    }
    updates.applySettings(image, changed);
    if (delta.clusterDelta() != null && replication.hasOthers()) {
      partitions.forEachLeader(PartitionLeader::onBrokersChanged);
    }
  }
}
