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

/**
 * Moves partitions to other data folders while they serve (KIP-113). A copy under the suffix
 * -future is brought up to the log in the background; then the new folder is noted in the cluster's
 * metadata, the partition pauses for the last few records, and the copy takes its name and place in
 * a new leader epoch. After a crash before that, the copy goes and the old folder serves. Owned by
 * the data shard.
 */
public final class LogDirMoves implements LogDirMoveAccess {
  private static final Logger LOG = LoggerFactory.getLogger(LogDirMoves.class);

  /** The background queue of all that makes, renames and removes copies. */
  static final String QUEUE = "move";

  private static final long LEAVE_AGAIN_MS = 10_000;

  private final Shard shard;
  private final Partitions partitions;
  private final Port port;
  private final Map<LogId, LogDirMove> moves = new LinkedHashMap<>();
  private boolean stopped;

  /** What a move needs of the broker. */
  interface Port {
    List<LogDirectory> folders();

    boolean isOnline(LogDirectory folder);

    /** The slow work on a folder. */
    LogDirWork work(LogDirectory folder);

    ShardCheckpoint checkpoint(LogDirectory folder);

    LogSettings settings(String topic);

    LedPartitionCalls calls();

    /** False when the metadata want no replica here any more. */
    boolean isAssigned(LogId id);

    /** Whether the metadata name this broker as the leader. */
    boolean isLed(LogId id);

    /** A partition that served serves no more. */
    void wentOffline(LogId id);

    /** Serves a log that was opened. */
    void serve(PartitionLog log, long knownHighWatermark);

    /** The partition is to be opened again from where it lies. */
    void interrupted(LogDirectory folder, LogId id);

    /** A folder that is not needed any more goes after a while. */
    void deleteLater(LogDirectory folder, String name);
  }

  LogDirMoves(Shard shard, Partitions partitions, Port port) {
    this.shard = shard;
    this.partitions = partitions;
    this.port = port;
  }

  /** Moves end; the next start removes their copies. */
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

  /**
   * Has {@code delete} told, once a move has come to its end, which folders hold the partition
   * then. Returns false when nothing moves that must not be disturbed.
   */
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

  /**
   * Removes copies that an earlier run has left, but for those of partitions that are offline: they
   * tell that a partition lies in a folder that is not here.
   */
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
                    LOG.warn("A copy stays until the next start: {}", failure.getMessage());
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

  /**
   * Frees, as soon as it can be, the name in a folder that a partition has left: who found it there
   * without the new folder would take it for the partition. Not before that one serves.
   */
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

  // --- for the moves ---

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
