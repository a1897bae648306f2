package dev.tidemark.partition;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Shortage;
import dev.tidemark.log.CorruptLogException;
import dev.tidemark.log.LogId;
import dev.tidemark.log.LogOpenOptions;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.manifest.ManifestFile;
import dev.tidemark.logdir.LogCloser;
import dev.tidemark.logdir.LogDirCheckpoint;
import dev.tidemark.logdir.LogDirWork;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.logdir.ShardCheckpoint;
import dev.tidemark.partition.LogDirHealth.Attempt;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks and reopens the failed partitions of one log directory: those whose log failed or could
 * not be opened, or all of them if the directory itself has failed.
 *
 * <p>{@link LogDirHealth} probes the directory. While the directory is full, a partition that was
 * open continues to serve reads. Once a probe succeeds, the partitions are reopened one at a time
 * in the background, as after an unclean shutdown. Those that this broker leads start a new leader
 * epoch. Owned by the data shard; costs nothing while nothing has failed.
 */
public final class FailedPartitions {
  private static final Logger LOG = LoggerFactory.getLogger(FailedPartitions.class);

  private static final String QUEUE = "repair";

  private final Shard shard;
  private final LogDirWork work;
  private final LogDirectory logDir;
  private final Partitions partitions;
  private final ReplicaWithdrawals withdrawals;
  private final Port port;
  private final TreeMap<String, Failed> failed = new TreeMap<>();
  private final LogDirHealth health;

  /**
   * The partitions that are being reopened. There is more than one only if an aborted attempt is
   * still waiting for the controller.
   */
  private final List<LogId> opening = new ArrayList<>(0);

  private final Map<LogId, Runnable> whenOpened = new HashMap<>();

  private volatile boolean isOffline;

  /** The logs that were open when the broker gave up on this directory; null until then. */
  private @Nullable List<PartitionLog> abandoned;

  /** The broker operations that recovery needs. */
  interface Port {
    /** Returns a task that opens the log in the background; null if its topic is gone. */
    @Nullable Opener opener(LogId id, LogOpenOptions opening);

    ShardCheckpoint checkpoint(LogDirectory logDir);

    /** Serves an opened log in the role that the metadata assigns. */
    void serve(PartitionLog log);

    /** Whether the metadata still assigns a replica to this broker. */
    boolean isAssigned(LogId id);

    /** Whether the metadata names this broker as the leader. */
    boolean isLed(LogId id);

    /** A log cannot be reopened because its files are damaged. */
    void onDamaged(LogId id);

    /** Requests a new leader epoch for a log that has lost no record. */
    void renew(LogId id, Reply<Integer> reply);

    /** A partition that was serving has gone offline. */
    void wentOffline(LogId id);

    /** Whether the directory holds the metadata log, without which the broker cannot run. */
    boolean holdsMetadataLog(LogDirectory logDir);

    /** Makes the other shards take their partitions in this directory offline too. */
    void onLogDirFailed(LogDirectory logDir, String reason);

    /** Stops the broker, with a one-line reason. */
    void onFatalError(String reason);
  }

  /** Opens one log; blocks. */
  @FunctionalInterface
  interface Opener {
    PartitionLog open() throws IOException;
  }

  /**
   * A failed partition. {@code served} is true if it has been open since the broker started, and so
   * needs a new leader epoch. Other brokers may rely on its log up to {@code expectedEndOffset}.
   * While it served, its log ended at or below {@code formerEndOffset}.
   */
  private record Failed(LogId id, boolean served, long expectedEndOffset, long formerEndOffset) {}

  FailedPartitions(
      Shard shard,
      Shard first,
      LogDirectory logDir,
      Partitions partitions,
      ReplicaWithdrawals withdrawals,
      Port port) {
    this.withdrawals = withdrawals;

    this.shard = shard;
    this.work = new LogDirWork(shard, first, logDir.directory(), this::onHang);
    this.logDir = logDir;
    this.partitions = partitions;
    this.port = port;
    this.health = new LogDirHealth(shard, logDir, this);
  }

  /** The background queues of this log directory. */
  public LogDirWork work() {
    return work;
  }

  /** Handles a log that has started to reject appends. It still serves reads. */
  void onLogFailed(PartitionLog log) {
    if (health.isStopped()) {
      return;
    }
    if (!isKnown(log.id())) {
      logFailure(log);
      Failed entry = withdraw(log.id());
      add(entry);
      if (entry.expectedEndOffset() > 0) {
        // Writes it now in case the process is killed. If the write fails, it is repeated
        // before the log is reopened.
        work.run(
            QUEUE,
            () -> {
              log.manifest().expectEnd(entry.expectedEndOffset());
              return log;
            },
            Reply.whenDone(failure -> {}));
      }
    }
  }

  private void logFailure(PartitionLog log) {
    LogId id = log.id();
    if (Shortage.FILE_DESCRIPTORS.matches(log.failure()) || log.hasFailedUnexpectedly()) {
      LOG.error("{} rejects writes until it is reopened: {}", id, log.failure());
    } else if (log.isDamaged()) {
      LOG.error(
          "{} rejects writes: {}. It will be recovered, or copied again from its leader",
          id,
          log.failure());
    } else {
      LOG.error(
          "{} rejects writes: {}. Reads continue. Free some space on the volume of {}, as 'tidemark doctor' advises, or repair it. The partition then reopens without a restart",
          id,
          log.failure(),
          logDir.directory().path());
    }
  }

  /**
   * Withdraws the replica from ISR and ELR, since the other replicas may still be able to accept
   * writes and must not depend on this one.
   */
  private Failed withdraw(LogId id) {
    PartitionReplica role = partitions.role(id.topicId(), id.partition());
    if (role == null) {
      return new Failed(id, true, 0, Long.MAX_VALUE);
    }
    withdrawals.onFailed(id, role.leaderEpoch());
    return new Failed(id, true, role.storedEndOffset(), role.log().logEndOffset());
  }

  /** Handles a log that could not be opened. Its partition is offline. */
  void onOpenFailed(LogId id) {
    if (!health.isStopped() && !isKnown(id)) {
      add(new Failed(id, false, 0, 0));
    }
  }

  /** Schedules a partition that has just stopped serving to be reopened from this directory. */
  void interrupted(LogId id) {
    if (!health.isStopped() && !isKnown(id)) {
      add(new Failed(id, true, 0, Long.MAX_VALUE));
    }
  }

  private boolean isKnown(LogId id) {
    Failed known = failed.get(id.dirName());
    return known != null && known.id().equals(id);
  }

  private void add(Failed entry) {
    boolean isOnlyOne = failed.isEmpty();
    failed.put(entry.id().dirName(), entry);
    health.onPartitionFailed(isOnlyOne);
  }

  boolean isEmpty() {
    return failed.isEmpty();
  }

  boolean holdsMetadataLog() {
    return port.holdsMetadataLog(logDir);
  }

  /** Schedules a probe, after a failure that the directory may have caused. */
  void suspect() {
    health.suspect();
  }

  /** True from the directory's failure until it responds to a probe again. */
  boolean isLogDirFailed() {
    return health.isFailed();
  }

  /** True while this shard serves nothing from the directory; callable from any thread. */
  boolean isOffline() {
    return isOffline;
  }

  /** A task in one of the watched queues has timed out. */
  private void onHang() {
    failImmediately(
        "its I/O hangs (a sync, probe, roll or scan has taken more than %d s)"
            .formatted(LogDirWork.IO_TIMEOUT_MS / 1000),
        true);
  }

  /** See {@link LogDirHealth#fail}. */
  void failImmediately(String reason, boolean isFirst) {
    health.fail(reason, isFirst);
  }

  void onLogDirRecovered() {
    isOffline = false;
    LOG.warn("Log directory {} has recovered; reopening its partitions", logDir.directory().path());
  }

  /**
   * Takes all partitions offline for good, because the directory of the metadata log has failed.
   */
  void abandonAll(String reason, boolean isFirst) {
    abandoned = takeAllOffline(reason);
    if (isFirst) {
      port.onLogDirFailed(logDir, reason);
      port.onFatalError(
          "log directory %s failed, and it holds the metadata log: %s. Repair the disk and restart the broker"
              .formatted(logDir.directory().path(), reason));
    }
  }

  /** Takes all partitions of a failed directory offline, and closes their logs. */
  void closeAll(String reason, boolean isFirst, Runnable done) {
    List<PartitionLog> open = takeAllOffline(reason);
    if (isFirst) {
      port.onLogDirFailed(logDir, reason);
    }
    LOG.error(
        "Log directory {} failed: {}. Its {} partitions are offline; other log directories are unaffected. Repair or mount the disk, and the partitions reopen without a restart",
        logDir.directory().path(),
        reason,
        failed.size());
    work.afterQueued(PartitionReplica.SYNCS, () -> close(open, done));
  }

  private List<PartitionLog> takeAllOffline(String reason) {
    partitions.forEachReplica(
        replica -> {
          LogId id = replica.log().id();
          if (logDir.holds(id) && !isKnown(id)) {
            failed.put(id.dirName(), withdraw(id));
          }
        });
    List<PartitionLog> open = new ArrayList<>();
    for (Failed entry : failed.values()) {
      abandonRoll(entry.id());
      open.addAll(takeOffline(entry.id()));
      withdrawOffline(entry);
      partitions.addOffline(
          entry.id(), "log directory %s failed: %s".formatted(logDir.directory().path(), reason));
    }
    isOffline = true;
    return open;
  }

  /** Stopping a replica finishes its roll, which would block the shard on a hung disk. */
  private void abandonRoll(LogId id) {
    HostedReplica replica = partitions.replica(id.topicId(), id.partition());
    if (replica != null) {
      replica.log().abandonRoll(shard::execute);
    }
  }

  private void close(List<PartitionLog> logs, Runnable done) {
    work.run(
        QUEUE,
        () -> {
          logs.forEach(LogCloser::closeQuietly);
          return logs;
        },
        Reply.whenDone(failure -> done.run()));
  }

  /** Tries once to reopen each failed partition, and then finishes the attempt. */
  void reopenAll(Attempt attempt) {
    openNext(attempt, new ArrayDeque<>(failed.values()));
  }

  /** See {@link #blocksRetention}. */
  boolean hasAnyBlockingRetention() {
    return failed.values().stream().anyMatch(this::blocksRetention);
  }

  void reopenBlockingRetention(Attempt attempt) {
    openNext(
        attempt, new ArrayDeque<>(failed.values().stream().filter(this::blocksRetention).toList()));
  }

  /**
   * Whether a log must be reopened even on a full disk, before its segments can be deleted. Either
   * it is offline, or a leader has only records left that cannot commit because a failed log is not
   * synced.
   */
  private boolean blocksRetention(Failed entry) {
    PartitionReplica role = partitions.role(entry.id().topicId(), entry.id().partition());
    return role == null
        || (role instanceof PartitionLeader leader
            && leader.log().isOutOfSpace()
            && leader.highWatermark() > 0
            && leader.log().logStartOffset() == leader.highWatermark()
            && leader.storedEndOffset() < leader.log().logEndOffset());
  }

  private void openNext(Attempt attempt, ArrayDeque<Failed> remaining) {
    Failed next = remaining.poll();
    while (next != null && !failed.containsValue(next)) {
      next = remaining.poll();
    }
    if (next == null || health.isStopped()) {
      attempt.finish();
      return;
    }
    Failed entry = next;
    opening.add(entry.id());
    List<PartitionLog> old = takeOffline(entry.id());
    // Running syncs must complete before the files are reopened.
    work.afterQueued(
        PartitionReplica.SYNCS,
        () -> {
          if (attempt.isAborted()) {
            close(old, () -> onOpenFinished(entry.id()));
          } else {
            open(attempt, entry, old, remaining);
          }
        });
  }

  /** Stops serving the partition, if it is still served. Returns its log, or an empty list. */
  private List<PartitionLog> takeOffline(LogId id) {
    List<PartitionLog> old = new ArrayList<>(1);
    HostedReplica replica = partitions.replica(id.topicId(), id.partition());
    if (replica != null) {
      PartitionLog log = replica.log();
      old.add(log);
      replica.stop();
      if (log.hasDirectory()) {
        logDir.remember(LogDirCheckpoint.Entry.of(replica, null));
      }
      partitions.takeOffline(id, log.failure() + "; it is being reopened");
      port.wentOffline(id);
    }
    return old;
  }

  private void open(
      Attempt attempt, Failed entry, List<PartitionLog> old, ArrayDeque<Failed> remaining) {
    Opener opener = port.opener(entry.id(), logDir.reopenOptions(entry.id()));

    Runnable next =
        () -> {
          onOpenFinished(entry.id());
          if (!attempt.isAborted()) {
            openNext(attempt, remaining);
          }
        };
    if (opener == null) {
      failed.remove(entry.id().dirName(), entry);
      next.run();
      return;
    }
    work.run(
        QUEUE,
        () -> {
          for (PartitionLog log : old) {
            log.close(false);
          }
          logDir.journal().restore(entry.id());
          for (PartitionLog log : old) {
            log.scrubbing().requireNotCondemned();
          }
          if (entry.expectedEndOffset() > 0) {
            Directory partition = logDir.directory().directory(entry.id().dirName());
            partition.create();
            ManifestFile.expectEnd(partition, entry.expectedEndOffset());
          }
          return opener.open();
        },
        Reply.of(
            log -> {
              if (health.isStopped() || attempt.isAborted() || !failed.containsValue(entry)) {
                LogCloser.closeQuietly(log);
                next.run();
              } else {
                admitAndServe(attempt, entry, log, next);
              }
            },
            failure -> {
              onReopenFailed(entry, String.valueOf(failure.getMessage()));
              if (failure instanceof CorruptLogException) {
                LOG.error("{} stays offline: {}", entry.id(), failure.getMessage());
                if (failed.remove(entry.id().dirName(), entry)) {
                  withdrawOffline(entry);
                  port.onDamaged(entry.id());
                }
              }
              next.run();
            }));
  }

  private void withdrawOffline(Failed entry) {
    if (entry.served()) {
      withdrawals.onOfflineAfterServing(entry.id());
    } else {
      withdrawals.onOffline(entry.id());
    }
  }

  private void onReopenFailed(Failed entry, String reason) {
    LOG.debug("Failed to reopen {}: {}", entry.id(), reason);
    if (failed.containsValue(entry)) {
      partitions.addOffline(entry.id(), reason);
      if (entry.served()) {
        withdrawals.onReopenFailed(entry.id());
      } else {
        withdrawals.onOffline(entry.id());
      }
    }
  }

  /**
   * Serves a reopened log. A leader first needs a new epoch, because its log may have lost unsynced
   * records.
   */
  private void admitAndServe(Attempt attempt, Failed entry, PartitionLog log, Runnable next) {
    Consumer<@Nullable Throwable> finish =
        failure -> {
          if (failure == null) {
            serve(attempt, entry, log);
          } else {
            onReopenFailed(entry, String.valueOf(failure.getMessage()));
            LogCloser.closeQuietly(log);
          }
          next.run();
        };
    try {
      withdrawals.admit(log);
    } catch (IOException e) {
      finish.accept(e);
      return;
    }

    Runnable lowerAndFinish =
        () -> port.checkpoint(logDir).lowerToEndOf(log, entry.formerEndOffset(), finish);
    if (!entry.served() || !port.isLed(entry.id())) {
      lowerAndFinish.run();
      return;
    }
    Reply<Integer> renewed = Reply.of(leaderEpoch -> lowerAndFinish.run(), finish);
    if (withdrawals.mayBeIntact(entry.id())) {
      port.renew(entry.id(), renewed);
    } else {
      withdrawals.renewAfterLoss(entry.id(), renewed);
    }
  }

  private void serve(Attempt attempt, Failed entry, PartitionLog log) {
    if (health.isStopped()
        || attempt.isAborted()
        || !port.isAssigned(entry.id())
        || !failed.remove(entry.id().dirName(), entry)) {
      LogCloser.closeQuietly(log);
      return;
    }
    port.serve(log);
    LOG.warn("{} accepts writes again, from offset {}", entry.id(), log.logEndOffset());
  }

  private void onOpenFinished(LogId id) {
    opening.remove(id);
    Runnable waiting = opening.contains(id) ? null : whenOpened.remove(id);
    if (waiting != null) {
      waiting.run();
    }
  }

  /** True while a deleted or unassigned replica with the same directory name is being opened. */
  boolean occupies(LogId id) {
    for (LogId other : opening) {
      if (other.dirName().equals(id.dirName())
          && (!other.equals(id) || whenOpened.containsKey(id))) {
        return true;
      }
    }
    return false;
  }

  /**
   * Forgets a deleted partition, then runs {@code andThen}. If the partition's log is being opened,
   * {@code andThen} waits until that has finished, because opening would recreate the partition
   * directory.
   */
  void forget(LogId id, Runnable andThen) {
    if (isKnown(id)) {
      failed.remove(id.dirName());
    }
    if (opening.contains(id)) {
      whenOpened.put(id, andThen);
    } else {
      andThen.run();
    }
  }

  /** Stops reopening. Takes the failed logs that are still open offline, and returns them. */
  List<PartitionLog> stop() {
    health.stop();
    List<PartitionLog> open = new ArrayList<>(abandoned == null ? List.of() : abandoned);
    failed.values().forEach(entry -> open.addAll(takeOffline(entry.id())));
    return open;
  }
}
