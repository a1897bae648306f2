package dev.tidemark.partition;

import dev.tidemark.env.Shard;
import dev.tidemark.log.LogId;
import dev.tidemark.log.LogSettings;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.logdir.AssignedLog;
import dev.tidemark.logdir.LogDirWork;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.logdir.ShardCheckpoint;
import dev.tidemark.membership.LedPartitionCalls;
import dev.tidemark.partition.LogDirMoveAccess.FutureReplica;
import dev.tidemark.replica.HostedReplica;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Moves partitions to other log directories while they serve (KIP-113). A copy with the suffix -future catches up with the log in the background. The new directory is then recorded in the cluster metadata, the partition pauses for the last few records, and the copy replaces the log in a new leader epoch. After a crash before that, the copy is deleted and the old log serves. Owned by the data shard. */
public final class LogDirMoves implements LogDirMoveAccess {
  private static final Logger LOG = LoggerFactory.getLogger(LogDirMoves.class);

  /** The background queue for creating, renaming and deleting copies. */
  static final String QUEUE = "move";

  private static final long LEAVE_AGAIN_MS = 10_000;

  private final Shard shard;
  private final Partitions partitions;
  private final Port port;
  private final Map<LogId, LogDirMove> moves = new LinkedHashMap<>();
  private boolean stopped;

  /** The broker operations that a move needs. */
  interface Port {
    List<LogDirectory> folders();

    boolean isOnline(LogDirectory folder);

    /** The background queues of a log directory. */
    LogDirWork work(LogDirectory folder);

    ShardCheckpoint checkpoint(LogDirectory folder);

    LogSettings settings(String topic);

    LedPartitionCalls calls();

    /** Whether the metadata still assigns a replica to this broker. */
    boolean isAssigned(LogId id);

    /** Whether the metadata names this broker as the leader. */
    boolean isLed(LogId id);

    /** A partition that was serving has gone offline. */
    void wentOffline(LogId id);

    /** Starts serving an opened log. */
    void serve(PartitionLog log, long knownHighWatermark);

    /** Schedules the partition to be reopened from this log directory. */
    void interrupted(LogDirectory folder, LogId id);

    /** Schedules the deletion of an unused partition directory. */
    void deleteLater(LogDirectory folder, String name);
  }

  LogDirMoves(Shard shard, Partitions partitions, Port port) {
    this.shard = shard;
    this.partitions = partitions;
    this.port = port;
  }

  /** Ends all moves. The next startup deletes their copies. */
  void stop() {
    stopped = true;
  }

  boolean isStopped() {
    return stopped;
  }

  @Override
  public Errors move(String topic, int partition, String path) {
    LogDirectory target = null;
    for (LogDirectory folder : port.folders()) {
      if (folder.directory().path().equals(path)) {
        target = folder;
      }
    }
    if (target == null) {
      return Errors.LOG_DIR_NOT_FOUND;
    }
    HostedReplica replica = partitions.replica(topic, partition);
    if (replica == null) {
      return partitions.missing(topic, partition);
    }
    if (!port.isOnline(target) || replica.log().failure() != null) {
      return Errors.KAFKA_STORAGE_ERROR;
    }
    LogDirMove before = moves.get(replica.log().id());
    if (before != null && before.to().equals(target)) {
      return Errors.NONE;
    }
    if (before != null) {
      before.cancel();
    }
    if (!target.holds(replica.log().id())) {
      begin(replica, target);
    }
    return Errors.NONE;
  }

  private void begin(HostedReplica replica, LogDirectory target) {
    LogId id = replica.log().id();
    for (LogDirectory folder : port.folders()) {
      if (folder.holds(id)) {
        LogDirMove move = new LogDirMove(shard, this, port, replica, folder, target);
        moves.put(id, move);
        move.begin();
        return;
      }
    }
  }

  @Override
  public List<FutureReplica> underWay() {
    List<FutureReplica> all = new ArrayList<>();
    for (LogDirMove move : moves.values()) {
      FutureReplica future = move.future();
      if (future != null) {
        all.add(future);
      }
    }
    return all;
  }

  /** See {@link LogDirMove#deferDeletion}. Also returns false if the partition is not moving. */
  boolean deferDeletion(LogId id, Consumer<LogDirectory> delete) {
    LogDirMove move = moves.get(id);
    return move != null && move.deferDeletion(delete);
  }

  /** True while a deleted or unassigned replica of that name may still change its log directory. */
  boolean occupies(LogId newcomer) {
    for (LogDirMove move : moves.values()) {
      if (move.isReplacing() && move.id().folderName().equals(newcomer.folderName())) {
        return true;
      }
    }
    return false;
  }

  /** Deletes the copies left by an earlier incarnation. Those of offline partitions stay, because they show that the partition is in a missing log directory. */
  void removeLeftCopies(List<AssignedLog> assigned) {
    for (LogDirectory folder : port.folders()) {
      for (String name : takeCopies(folder, assigned)) {
        shard
            .background()
            .run(
                QUEUE,
                () -> {
                  folder.directory().delete(name);
                  return name;
                },
                (done, failure) -> {
                  if (failure != null) {
                    LOG.warn("Failed to delete the copy of an earlier move; it stays until the next startup: {}", failure.getMessage());
                  }
                });
      }
    }
  }

  private List<String> takeCopies(LogDirectory folder, List<AssignedLog> assigned) {
    List<String> taken = new ArrayList<>();
    if (!folder.copies().isEmpty()) {
      for (AssignedLog one : assigned) {
        String name = LogDirectory.futureName(one.id());
        if (!partitions.isOffline(one.id()) && folder.takeCopy(name)) {
          taken.add(name);
        }
      }
    }
    return taken;
  }

  /** Retries removing a moved partition from its old log directory, where a startup without the new directory would mistake it for the current log. Waits until the partition serves from the new directory. */
  void leaveLater(LogId id, LogDirectory old) {
    shard.timers().schedule(LEAVE_AGAIN_MS, () -> leave(id, old));
  }

  private void leave(LogId id, LogDirectory old) {
    if (stopped || old.holds(id)) {
      return;
    }
    boolean served = partitions.replica(id.topicId(), id.partition()) != null;
    if (isMoving(id) || (port.isAssigned(id) && !served)) {
      leaveLater(id, old);
      return;
    }
    shard
        .background()
        .run(
            QUEUE,
            () -> LogDirectory.leave(old.directory(), id),
            (name, failure) -> {
              if (name == null) {
                leaveLater(id, old);
              } else {
                port.deleteLater(old, name);
              }
            });
  }

  public boolean isMoving(LogId id) {
    return moves.containsKey(id);
  }

  // --- called by LogDirMove ---

  boolean isHosted(HostedReplica replica) {
    return replica.role() != null && replica.equals(partitions.replicaOf(replica.log()));
  }

  boolean isOnItsWay(LogId id, LogDirectory target) {
    LogDirMove move = moves.get(id);
    return move != null && move.to().equals(target);
  }

  void takeOffline(LogId id, String why) {
    partitions.takeOffline(id, why);
    port.wentOffline(id);
  }

  void ended(LogDirMove move) {
    moves.remove(move.id(), move);
  }
}
