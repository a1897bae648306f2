package dev.tidemark.partition.hosting;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Reply;
import dev.tidemark.log.LogOpenOptions;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import dev.tidemark.logdir.AssignedLog;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.logdir.LogOpener;
import dev.tidemark.logdir.ShardCheckpoint;
import dev.tidemark.membership.LedPartitionCalls;
import dev.tidemark.partition.ReplicaSlot;
import dev.tidemark.replica.HostedReplica;
import org.jspecify.annotations.Nullable;

/** Gives {@link FailedPartitions} access to the hosted logs. */
final class HostedRepair implements FailedPartitions.Port {
  private final HostedLogs logs;
  private final LedPartitionCalls calls;
  private final Clock clock;
  private final HostedLogs.Owner owner;

  HostedRepair(HostedLogs logs, Clock clock, LedPartitionCalls calls, HostedLogs.Owner owner) {
    this.logs = logs;
    this.clock = clock;
    this.calls = calls;
    this.owner = owner;
  }

  @Override
  public FailedPartitions.@Nullable Opener opener(LogId id, LogOpenOptions opening) {
    LogDirectory logDir = logs.logDirOf(id);
    if (!isAssigned(id) || logDir == null) {
      return null;
    }
    LogConfig config = logs.logConfig(id.topic());
    Directory directory = logDir.directory().directory(id.dirName());
    AssignedLog assigned = new AssignedLog(id, logDir.directoryId(), config);
    ReplicaRoles roles = logs.roles();
    LogOpenOptions checked =
        roles.isReplicated(id) ? opening.withMaxLeaderEpoch(roles.lastLedEpoch(id)) : opening;
    return () -> {
      logDir
          .directory()
          .sync(); // or a power loss could undo the rename of a move that has just ended
      return LogOpener.openChecked(assigned, directory, checked, clock);
    };
  }

  @Override
  public ShardCheckpoint checkpoint(LogDirectory logDir) {
    return logs.checkpointIn(logDir);
  }

  @Override
  public void serve(PartitionLog log) {
    log.updateConfig(logs.logConfig(log.id().topic()));
    LogDirectory logDir = logs.logDirOf(log.id());
    HostedReplica _ =
        logs.serve(log, logDir == null ? 0 : logDir.checkpointedHighWatermark(log.id()));
  }

  @Override
  public boolean isAssigned(LogId id) {
    return logs.roles().isAssigned(id);
  }

  @Override
  public boolean isLed(LogId id) {
    return logs.roles().isLed(id);
  }

  @Override
  public void onDamaged(ReplicaSlot slot, boolean isCondemned) {
    logs.onDamaged(slot, isCondemned);
  }

  @Override
  public void delete(ReplicaSlot slot) {
    logs.deletion().deleteClosed(slot);
  }

  @Override
  public void renew(LogId id, Reply<Integer> reply) {
    calls.renew(id, reply);
  }

  @Override
  public void wentOffline(LogId id) {
    owner.wentOffline(id);
  }

  @Override
  public boolean holdsMetadataLog(LogDirectory logDir) {
    return logDir.equals(logs.logDirs().get(0));
  }

  @Override
  public void onLogDirFailed(LogDirectory logDir, String reason) {
    owner.onLogDirFailed(logDir, reason);
  }

  @Override
  public void onFatalError(String reason) {
    owner.onFatalError(reason);
  }
}
