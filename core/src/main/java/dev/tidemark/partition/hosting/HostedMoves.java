package dev.tidemark.partition.hosting;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import dev.tidemark.logdir.LogCloser;
import dev.tidemark.logdir.LogDirWork;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.logdir.ShardCheckpoint;
import dev.tidemark.membership.LedPartitionCalls;
import dev.tidemark.partition.ReplicaSlot;
import dev.tidemark.partition.move.LogDirMoves;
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
  public List<LogDirectory> logDirs() {
    return logs.logDirs();
  }

  @Override
  public boolean isOnline(LogDirectory logDir) {
    return !logs.failedIn(logDir).isLogDirFailed();
  }

  @Override
  public LogDirWork work(LogDirectory logDir) {
    return logs.failedIn(logDir).work();
  }

  @Override
  public ShardCheckpoint checkpoint(LogDirectory logDir) {
    return logs.checkpointIn(logDir);
  }

  @Override
  public LogConfig logConfig(String topic) {
    return logs.logConfig(topic);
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
      LogCloser.closeQuietly(log);
      return;
    }
    log.updateConfig(logConfig(log.id().topic()));
    HostedReplica _ = logs.serve(log, knownHighWatermark);
  }

  @Override
  public void interrupted(LogDirectory logDir, ReplicaSlot slot) {
    logs.failedIn(logDir).interrupted(slot);
  }

  @Override
  public void delete(ReplicaSlot slot, List<LogDirectory> holders) {
    logs.deletion().deleteClosed(slot, holders);
  }

  @Override
  public void deleteLater(LogDirectory logDir, String name) {
    logs.deleteLater(logDir, name);
  }
}
