package dev.tidemark.partition;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Directory;
import dev.tidemark.log.LogId;
import dev.tidemark.log.LogOpening;
import dev.tidemark.log.LogSettings;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.logdir.AssignedLog;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.logdir.LogOpener;
import dev.tidemark.membership.LedPartitionCalls;
import dev.tidemark.metadata.Reply;
import dev.tidemark.replica.HostedReplica;
import org.jspecify.annotations.Nullable;

/** Gives {@link FailedPartitions} access to the hosted logs. */
final class HostedRepair implements FailedPartitions.Port {
  private final HostedLogs logs;
  private final LedPartitionCalls epochs;
  private final Clock clock;
  private final HostedLogs.Owner owner;

  HostedRepair(HostedLogs logs, Clock clock, LedPartitionCalls epochs, HostedLogs.Owner owner) {
    this.logs = logs;
    this.clock = clock;
    this.epochs = epochs;
    this.owner = owner;
  }

  @Override
  public FailedPartitions.@Nullable Opener opener(LogId id, LogOpening opening) {
    LogDirectory folder = logs.holding(id);
    if (!isAssigned(id) || folder == null) {
      return null;
    }
    LogSettings settings = logs.settings(id.topic());
    Directory directory = folder.directory().directory(id.folderName());
    AssignedLog assigned = new AssignedLog(id, folder.directoryId(), settings);
    ReplicaRoles roles = logs.roles();
    LogOpening checked =
        roles.isReplicated(id) ? opening.upToLeaderEpoch(roles.lastLedEpoch(id)) : opening;
    return () -> {
      folder.directory().sync(); // or a power loss could undo the rename of a move that has just ended
      return LogOpener.openChecked(assigned, directory, checked, clock);
    };
  }

  @Override
  public void serve(PartitionLog log) {
    log.updateSettings(logs.settings(log.id().topic()));
    LogDirectory folder = logs.holding(log.id());
    HostedReplica unused =
        logs.serve(log, folder == null ? 0 : folder.knownHighWatermark(log.id()));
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
  public void onDamaged(LogId id) {
    logs.onDamaged(id);
  }

  @Override
  public void renew(LogId id, Reply<Integer> reply) {
    epochs.renew(id, reply);
  }

  @Override
  public void wentOffline(LogId id) {
    owner.wentOffline(id);
  }

  @Override
  public boolean isIndispensable(LogDirectory folder) {
    return folder.equals(logs.folders().get(0));
  }

  @Override
  public void folderFailed(LogDirectory folder, String why) {
    owner.folderFailed(folder, why);
  }

  @Override
  public void cannotGoOn(String why) {
    owner.cannotGoOn(why);
  }
}
