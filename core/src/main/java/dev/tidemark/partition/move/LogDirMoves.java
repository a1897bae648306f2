package dev.tidemark.partition.move;

import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import dev.tidemark.logdir.AssignedLog;
import dev.tidemark.logdir.LogDirWork;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.logdir.ShardCheckpoint;
import dev.tidemark.membership.LedPartitionCalls;
import dev.tidemark.partition.Partitions;
import dev.tidemark.partition.ReplicaSlot;
import dev.tidemark.partition.move.LogDirMoveAccess.FutureReplica;
import dev.tidemark.replica.HostedReplica;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves partitions to other log directories while they keep serving (KIP-113). A copy with the
 * suffix -future catches up with the log in the background. The new directory is then recorded in
 * the cluster metadata, the partition pauses while the last few records are copied, and the copy
 * replaces the log in a new leader epoch. If the broker crashes before that replacement, the copy
 * is deleted and the old log stays in use. Owned by the data shard.
 */
public final class LogDirMoves implements LogDirMoveAccess {
  private static final Logger LOG = LoggerFactory.getLogger(LogDirMoves.class);

  /** The background queue for creating, renaming and deleting copies. */
  static final String QUEUE = "move";

  private static final long LEAVE_RETRY_MS = 10_000;

  private final Shard shard;
  private final Partitions partitions;
  private final Port port;
  private final Map<LogId, LogDirMove> moves = new LinkedHashMap<>();
  private boolean stopped;

  /** The broker operations that a move needs. */
  public interface Port {
    List<LogDirectory> logDirs();

    boolean isOnline(LogDirectory logDir);

    /** The background queues of a log directory. */
    LogDirWork work(LogDirectory logDir);

    ShardCheckpoint checkpoint(LogDirectory logDir);

    LogConfig logConfig(String topic);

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
    void interrupted(LogDirectory logDir, ReplicaSlot slot);

    /** Deletes a replica that was deleted or reassigned while it was switching. */
    void delete(ReplicaSlot slot, List<LogDirectory> holders);

    /** Schedules the deletion of an unused partition directory. */
    void deleteLater(LogDirectory logDir, String name);
  }

  public LogDirMoves(Shard shard, Partitions partitions, Port port) {
    this.shard = shard;
    this.partitions = partitions;
    this.port = port;
  }

  /** Ends all moves. The next startup deletes their copies. */
  public void stop() {
    stopped = true;
  }

  boolean isStopped() {
    return stopped;
  }

  @Override
  public Errors move(String topic, int partition, String path) {
    LogDirectory target = null;
    for (LogDirectory logDir : port.logDirs()) {
      if (logDir.directory().path().equals(path)) {
        target = logDir;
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
      start(replica, target);
    }
    return Errors.NONE;
  }

  private void start(HostedReplica replica, LogDirectory target) {
    LogId id = replica.log().id();
    for (LogDirectory logDir : port.logDirs()) {
      if (logDir.holds(id)) {
        LogDirMove move = new LogDirMove(shard, this, port, replica, logDir, target);
        move.start(); // first, since a move that fails to start would never end
        moves.put(id, move);
        return;
      }
    }
  }

  @Override
  public List<FutureReplica> futureReplicas() {
    List<FutureReplica> all = new ArrayList<>();
    for (LogDirMove move : moves.values()) {
      FutureReplica future = move.future();
      if (future != null) {
        all.add(future);
      }
    }
    return all;
  }

  /**
   * Deletes the copies left by an earlier incarnation. Those of offline partitions stay, because
   * they show that the partition is in a missing log directory.
   */
  public void removeStaleCopies(List<AssignedLog> assigned) {
    for (LogDirectory logDir : port.logDirs()) {
      for (String name : takeCopies(logDir, assigned)) {
        shard
            .background()
            .run(
                QUEUE,
                () -> {
                  logDir.directory().delete(name);
                  return name;
                },
                Reply.onFailure(failure ->
                    LOG.warn(
                        "Failed to delete the copy of an earlier move; it stays until the next startup: {}",
                        failure.getMessage())));
      }
    }
  }

  private List<String> takeCopies(LogDirectory logDir, List<AssignedLog> assigned) {
    List<String> taken = new ArrayList<>();
    if (!logDir.futureLogs().isEmpty()) {
      for (AssignedLog one : assigned) {
        String name = LogDirectory.futureName(one.id());
        if (!partitions.isOffline(one.id()) && logDir.takeFutureLog(name)) {
          taken.add(name);
        }
      }
    }
    return taken;
  }

  /**
   * Schedules another attempt to remove a moved partition from its old log directory. If it stayed
   * there, a startup without the new directory would mistake it for the current log. The attempt
   * waits until the partition is served from the new directory.
   */
  void leaveLater(LogId id, LogDirectory old) {
    shard.timers().schedule(LEAVE_RETRY_MS, () -> leave(id, old));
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
            () -> LogDirectory.renameAfterMove(old.directory(), id),
            Reply.of(name -> port.deleteLater(old, name), failure -> leaveLater(id, old)));
  }

  public boolean isMoving(LogId id) {
    return moves.containsKey(id);
  }

  // --- called by LogDirMove ---

  boolean isHosted(HostedReplica replica) {
    return replica.role() != null && replica.equals(partitions.replicaOf(replica.log()));
  }

  boolean isMovingTo(LogId id, LogDirectory target) {
    LogDirMove move = moves.get(id);
    return move != null && move.to().equals(target);
  }

  ReplicaSlot slotOf(LogId id) {
    return partitions.slots().of(id);
  }

  void onEnded(LogDirMove move) {
    moves.remove(move.id(), move);
  }
}
