package dev.tidemark.partition.hosting;

import dev.tidemark.env.Shard;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogId;
import dev.tidemark.logdir.AssignedLog;
import dev.tidemark.logdir.LogCloser;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.logdir.LogDirectorySet;
import dev.tidemark.logdir.LogOpener;
import dev.tidemark.logdir.MissingLogDirectoryException;
import dev.tidemark.partition.Partitions;
import dev.tidemark.replica.HostedReplica;
import java.io.IOException;
import org.apache.kafka.common.DirectoryId;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds and opens the logs that are assigned to one shard at startup. Owned by that shard. */
final class StartupLogs {
  private static final Logger LOG = LoggerFactory.getLogger(StartupLogs.class);

  private final HostedLogs logs;
  private final LogDirectorySet logDirs;
  private final Partitions partitions;
  private final ReplicaRoles roles;
  private final ReplicaWithdrawals withdrawals;
  private final AssignmentCorrections corrections;
  private final LogOpener opener;

  StartupLogs(
      Shard shard,
      HostedLogs logs,
      LogDirectorySet logDirs,
      Partitions partitions,
      ReplicaWithdrawals withdrawals,
      AssignmentCorrections corrections) {
    this.logs = logs;
    this.logDirs = logDirs;
    this.partitions = partitions;
    this.roles = logs.roles();
    this.withdrawals = withdrawals;
    this.corrections = corrections;
    this.opener =
        new LogOpener(shard, log -> logs.checkpointIn(logDirs.containing(log)), this::onOpened);
  }

  void add(AssignedLog one) {
    try {
      LogDirectory logDir = logDirs.locate(one.id(), one.directoryId());
      logDir.requireNotMissing(one.id());
      logDir.journal().requireRestored(one.id());
      if (isNew(logDir, one.id())) {
        partitions.addPending(one);
      } else {
        logDir.added(one.id());
        partitions.slots().of(one.id()).transitionToOpening();
        opener.add(one, logDir, roles.isReplicated(one.id()), roles.lastLedEpoch(one.id()));
        corrections.onFound(one, logDir);
      }
    } catch (MissingLogDirectoryException e) {
      onMissingDirectory(one, e);
    } catch (IOException e) {
      logs.wentOffline(one.id(), e);
    }
  }

  /** Calls {@code done} once each added log serves, is pending or is offline. */
  void openAll(Runnable done) {
    opener.openAll(done);
  }

  /**
   * Handles a replica whose assigned log directory is missing. A newly formatted log directory is
   * taken as a sign that the old disk was replaced. Otherwise the replica stays offline, since the
   * old directory may have been left out of log.dirs by mistake.
   */
  private void onMissingDirectory(AssignedLog assigned, MissingLogDirectoryException reason) {
    LogId id = assigned.id();
    if (!logs.isClustered() || logDirs.isAnyMissing()) {
      logs.wentOffline(id, reason);
    } else if (logDirs.isAnyNew() && withdrawals.isWithdrawn(id)) {
      LOG.warn(
          "The log directory of {} was replaced; {}",
          id,
          roles.isReplicated(id)
              ? "it is copied from its leader"
              : "it has no other replica and restarts empty");
      partitions.addPending(new AssignedLog(id, DirectoryId.UNASSIGNED, assigned.config()));
    } else {
      logs.onDetached(id, reason);
    }
  }

  private static boolean isNew(LogDirectory logDir, LogId id) {
    return !logDir.holds(id) && !logDir.isCheckpointed(id);
  }

  private void onOpened(
      AssignedLog assigned, @Nullable PartitionLog log, @Nullable Throwable failure) {
    if (logs.isStopped()) {
      if (log != null) {
        LogCloser.closeQuietly(log);
      }
      return;
    }
    if (log != null) {
      try {
        if (logs.isClustered()) {
          withdrawals.admit(log);
        }
      } catch (IOException e) {
        LogCloser.closeQuietly(log);
        logs.wentOffline(assigned.id(), e);
        return;
      }
      LogDirectory logDir = logDirs.containing(log);
      HostedReplica _ = logs.serve(log, logDir.checkpointedHighWatermark(assigned.id()));
      return;
    }
    logs.wentOffline(
        assigned.id(),
        failure instanceof IOException known
            ? known
            : new IOException(String.valueOf(failure), failure));
  }
}
