package dev.tidemark.partition;

import dev.tidemark.log.LogId;
import dev.tidemark.log.LogSettings;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.logdir.LogCloser;
import dev.tidemark.logdir.LogDirWork;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.logdir.ShardCheckpoint;
import dev.tidemark.membership.LedPartitionCalls;
import dev.tidemark.replica.HostedReplica;
import java.util.List;

/** Gives {@link LogDirMoves} access to the hosted logs. */
final class HostedMoves implements LogDirMoves.Port {
  private final HostedLogs logs;
  private final LedPartitionCalls calls;
  private final HostedLogs.Owner owner;

  HostedMoves(HostedLogs logs, LedPartitionCalls calls, HostedLogs.Owner owner) {
    this.logs = logs;
    this.calls = calls;
    this.owner = owner;
  }

  @Override
  public List<LogDirectory> folders() {
    return logs.folders();
  }

  @Override
  public boolean isOnline(LogDirectory folder) {
    return !logs.failedIn(folder).isFolderFailed();
  }

  @Override
  public LogDirWork work(LogDirectory folder) {
    return logs.failedIn(folder).work();
  }

  @Override
  public ShardCheckpoint checkpoint(LogDirectory folder) {
    return logs.checkpointIn(folder);
  }

  @Override
  public LogSettings settings(String topic) {
    return logs.settings(topic);
  }

  @Override
  public LedPartitionCalls calls() {
    return calls;
  }

  @Override
  public void wentOffline(LogId id) {
    owner.wentOffline(id);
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
  public void serve(PartitionLog log, long knownHighWatermark) {
    if (!logs.isOpen()) {
      LogCloser.closeUnneeded(log);
      return;
    }
    log.updateSettings(settings(log.id().topic()));
    HostedReplica unused = logs.serve(log, knownHighWatermark);
  }

  @Override
  public void interrupted(LogDirectory folder, LogId id) {
    logs.failedIn(folder).interrupted(id);
  }

  @Override
  public void deleteLater(LogDirectory folder, String name) {
    logs.deleteLater(folder, name);
  }
}
