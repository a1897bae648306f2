package dev.tidemark.partition.hosting;

import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Shortage;
import dev.tidemark.log.LogOpenOptions;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogId;
import dev.tidemark.logdir.LogCloser;
import dev.tidemark.logdir.LogDirCheckpoint;
import dev.tidemark.logdir.LogDirWork;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.logdir.ShardCheckpoint;
import dev.tidemark.partition.Partitions;
import dev.tidemark.partition.ReplicaSlot;
import dev.tidemark.partition.ReplicaSlot.Failure;
import dev.tidemark.partition.SlotState;
import dev.tidemark.partition.hosting.LogDirHealth.Attempt;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the failed partitions of one log directory: those whose log failed or could not be
 * opened, or all of them if the directory itself has failed.
 *
 * <p>{@link LogDirHealth} probes the directory. While the directory is full, a partition that was
 * open continues to serve reads. Once a probe succeeds, the partitions are reopened one at a time
 * in the background, as after an unclean shutdown. Those that this broker leads start a new leader
 * epoch. Owned by the data shard; costs nothing while nothing has failed.
 */
public final class FailedPartitions {
  private static final Logger LOG = LoggerFactory.getLogger(FailedPartitions.class);

  /** The background queue that closes and reopens failed logs. */
  static final String QUEUE = "repair";

  private final Shard shard;
  private final LogDirWork work;
  private final LogDirectory logDir;
  private final Partitions partitions;
  private final ReplicaWithdrawals withdrawals;
  private final Port port;
  private final LogDirHealth health;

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
    void onDamaged(ReplicaSlot slot, boolean isCondemned);

    /** Deletes an orphaned replica, whose log is now closed. */
    void delete(ReplicaSlot slot);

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
    ReplicaSlot slot = partitions.slots().of(log.id());
    if (!isFailedHere(slot)) {
      logFailure(log);
      Failure entry = withdraw(log.id());
      slot.transitionToReadOnly(entry);
      onAdded();
      if (entry.expectedEndOffset() > 0) {
        // Writes it now in case the process is killed. If the write fails, it is repeated
        // before the log is reopened.
        work.run(
            QUEUE,
            () -> {
              if (slot.state().isFailed()) { // after a deletion, another log may have the name
                log.manifest().expectEnd(entry.expectedEndOffset());
              }
              return log;
            },
            Reply.whenDone(failure -> {}));
      }
    }
  }

  private void logFailure(PartitionLog log) {
    LogId id = log.id();
    if (Shortage.FILE_DESCRIPTORS.matches(log.failure()) || log.status().hasFailedUnexpectedly()) {
      LOG.error("{} rejects writes until it is reopened: {}", id, log.failure());
    } else if (log.status().isDamaged()) {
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
  private Failure withdraw(LogId id) {
    PartitionReplica role = partitions.role(id.topicId(), id.partition());
    if (role == null) {
      return new Failure(logDir, true, 0, Long.MAX_VALUE);
    }
    withdrawals.onFailed(id, role.leaderEpoch());
    return new Failure(logDir, true, role.storedEndOffset(), role.log().logEndOffset());
  }

  /** Takes a partition offline whose log could not be opened. */
  void onOpenFailed(ReplicaSlot slot) {
    slot.transitionToFailed(new Failure(logDir, false, 0, 0));
    onAdded();
  }

  /** Schedules a partition that has just stopped serving to be reopened from this directory. */
  void interrupted(ReplicaSlot slot) {
    slot.transitionToFailed(new Failure(logDir, true, 0, Long.MAX_VALUE));
    onAdded();
  }

  private boolean isFailedHere(ReplicaSlot slot) {
    return slot.state().isFailed() && slot.failure().logDir().equals(logDir);
  }

  private void onAdded() {
    health.onPartitionFailed(failed().size() == 1);
  }

  private Collection<ReplicaSlot> failed() {
    return partitions.slots().failedIn(logDir);
  }

  boolean isEmpty() {
    return failed().isEmpty();
  }

  boolean isStopped() {
    return health.isStopped();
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
        failed().size());
    Runnable onClosed =
        () -> {
          open.forEach(log -> onClosed(partitions.slots().of(log.id())));
          done.run();
        };
    work.afterQueued(PartitionReplica.SYNCS, () -> close(open, onClosed));
  }

  /** Ends a job that leaves the slot without an open log. */
  void onClosed(ReplicaSlot slot) {
    if (slot.state() == SlotState.ORPHANED) {
      port.delete(slot);
    } else {
      slot.transitionToFailed(slot.failure());
    }
  }

  private List<PartitionLog> takeAllOffline(String reason) {
    partitions.forEachReplica(replica -> {
      LogId id = replica.log().id();
      ReplicaSlot slot = partitions.slots().of(id);
      if (logDir.holds(id) && !isFailedHere(slot)) {
        slot.transitionToReadOnly(withdraw(id));
      }
    });
    List<PartitionLog> open = new ArrayList<>();
    for (ReplicaSlot slot : List.copyOf(failed())) {
      if (slot.state().isHosted()) {
        // Stopping a replica finishes its roll, which would block the shard on a hung disk.
        slot.replica().log().rolls().abandonRoll(shard::execute);
        open.add(takeOffline(slot, slot::transitionToFailing));
      }
      withdrawOffline(slot);
      slot.setOfflineReason(
          "log directory %s failed: %s".formatted(logDir.directory().path(), reason));
    }
    isOffline = true;
    return open;
  }

  void close(List<PartitionLog> logs, Runnable done) {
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
    openNext(attempt, new ArrayDeque<>(failed()));
  }

  /** See {@link #blocksRetention}. */
  boolean hasAnyBlockingRetention() {
    return failed().stream().anyMatch(this::blocksRetention);
  }

  void reopenBlockingRetention(Attempt attempt) {
    openNext(attempt, new ArrayDeque<>(failed().stream().filter(this::blocksRetention).toList()));
  }

  /**
   * Whether a log must be reopened even on a full disk, before its segments can be deleted. Either
   * it is offline, or a leader has only records left that cannot commit because a failed log is not
   * synced.
   */
  private boolean blocksRetention(ReplicaSlot slot) {
    PartitionReplica role = slot.state().isHosted() ? slot.replica().role() : null;
    return role == null
        || (role instanceof PartitionLeader leader
            && leader.log().status().isOutOfSpace()
            && leader.highWatermark() > 0
            && leader.log().logStartOffset() == leader.highWatermark()
            && leader.storedEndOffset() < leader.log().logEndOffset());
  }

  private void openNext(Attempt attempt, ArrayDeque<ReplicaSlot> remaining) {
    ReplicaSlot slot = remaining.poll();
    // An aborted attempt may still have a log open while it waits for the controller.
    while (slot != null && (!isFailedHere(slot) || slot.state().defersDeletion())) {
      slot = remaining.poll();
    }
    if (slot == null || health.isStopped()) {
      attempt.finish();
      return;
    }
    List<PartitionLog> old = new ArrayList<>(1);
    if (slot.state().isHosted()) {
      old.add(takeOffline(slot, slot::transitionToReopening));
    } else {
      slot.transitionToReopening();
    }
    Runnable next =
        () -> {
          if (!attempt.isAborted()) {
            openNext(attempt, remaining);
          }
        };
    LogReopening reopening = new LogReopening(this, withdrawals, port, attempt, slot, next);
    // Running syncs must complete before the files are reopened.
    work.afterQueued(PartitionReplica.SYNCS, () -> reopening.start(old));
  }

  /** Stops a read-only replica. Returns its log, which is still open. */
  private PartitionLog takeOffline(ReplicaSlot slot, Runnable transition) {
    HostedReplica replica = slot.replica();
    PartitionLog log = replica.log();
    replica.stop();
    if (log.files().hasDirectory()) {
      logDir.remember(LogDirCheckpoint.Entry.of(replica, null));
    }
    slot.setOfflineReason(log.failure() + "; it is being reopened");
    transition.run();
    port.wentOffline(slot.id());
    return log;
  }

  void withdrawOffline(ReplicaSlot slot) {
    if (slot.failure().served()) {
      withdrawals.onOfflineAfterServing(slot.id());
    } else {
      withdrawals.onOffline(slot.id());
    }
  }

  /** Stops reopening. Takes the failed logs that are still open offline, and returns them. */
  List<PartitionLog> stop() {
    health.stop();
    List<PartitionLog> open = new ArrayList<>(abandoned == null ? List.of() : abandoned);
    for (ReplicaSlot slot : List.copyOf(failed())) {
      if (slot.state().isHosted()) {
        open.add(takeOffline(slot, slot::transitionToFailing));
      }
    }
    return open;
  }
}
