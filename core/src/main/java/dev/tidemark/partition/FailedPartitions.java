package dev.tidemark.partition;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Shortage;
import dev.tidemark.env.Timers;
import dev.tidemark.log.CorruptLogException;
import dev.tidemark.log.ExpectedEndMarker;
import dev.tidemark.log.LogId;
import dev.tidemark.log.LogOpenOptions;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.logdir.LogCloser;
import dev.tidemark.logdir.LogDirCheckpoint;
import dev.tidemark.logdir.LogDirProbe;
import dev.tidemark.logdir.LogDirWork;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.shard.Reply;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks and reopens the failed partitions of one log directory: those whose log failed or could
 * not be opened, or all of them if the directory itself has failed.
 *
 * <p>The directory is probed with a backoff. While it is full, a partition that was open continues
 * to serve reads. Once a probe succeeds, the partitions are reopened one at a time in the
 * background, as after an unclean shutdown. Those that this broker leads start a new leader epoch.
 * Owned by the data shard; costs nothing while nothing has failed.
 */
public final class FailedPartitions {
  private static final Logger LOG = LoggerFactory.getLogger(FailedPartitions.class);
  private static final long INITIAL_BACKOFF_MS = 500;
  private static final long MAX_BACKOFF_MS = 30_000;
  private static final int MAX_DOUBLINGS = 6;
  private static final String QUEUE = "repair";

  /**
   * The number of consecutive failed probes of the metadata log's directory that stop the broker.
   */
  private static final int MAX_METADATA_DIR_FAILURES = 3;

  private final Shard shard;
  private final LogDirWork work;
  private final LogDirectory logDir;
  private final Partitions partitions;
  private final ReplicaWithdrawals withdrawals;
  private final Port port;
  private final TreeMap<String, Failed> failed = new TreeMap<>();
  private int attempts;
  private long lastEmptyMs;
  private Timers.@Nullable Timer timer;
  private @Nullable LogId opening;
  private @Nullable Runnable whenOpened;
  private int failures;
  private boolean suspected;
  private boolean logDirFailed;
  private volatile boolean isOffline;
  private boolean busy;
  private boolean stopped;

  /** The logs that were open when the broker gave up on this directory; null until then. */
  private @Nullable List<PartitionLog> abandoned;

  /** Increases when the directory hangs, which invalidates the work in progress. */
  private int hangs;

  /** The broker operations that recovery needs. */
  interface Port {
    /** Returns a task that opens the log in the background; null if its topic is gone. */
    @Nullable Opener opener(LogId id, LogOpenOptions opening);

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
   * A failed partition. {@code served} is true if it was open in this incarnation, and so needs a
   * new leader epoch. Other brokers may rely on its log up to {@code expectedEndOffset}.
   */
  private record Failed(LogId id, boolean served, long expectedEndOffset) {}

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
  }

  /** The background queues of this log directory. */
  public LogDirWork work() {
    return work;
  }

  /** Handles a log that has started to reject appends. It still serves reads. */
  void onLogFailed(PartitionLog log) {
    if (stopped) {
      return;
    }
    if (!isKnown(log.id())) {
      logFailure(log);
      Failed entry = withdraw(log.id());
      add(entry);
      if (entry.expectedEndOffset() > 0) {
        // Written now in case the process is killed. If this fails, it is repeated before
        // reopening.
        work.run(QUEUE, () -> markExpectedEnd(entry), (done, failure) -> {});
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
          "{} rejects writes: {}. Reads continue. Free some space on the volume of {}, for example by lowering retention.ms or retention.bytes, or repair it. The partition then reopens without a restart",
          id,
          log.failure(),
          logDir.directory().path());
    }
  }

  /**
   * Withdraws the replica from ISR and ELR, since the others may still be able to write and must
   * not rely on it.
   */
  private Failed withdraw(LogId id) {
    PartitionReplica role = partitions.role(id.topicId(), id.partition());
    if (role == null) {
      return new Failed(id, true, 0);
    }
    withdrawals.onFailed(id, role.leaderEpoch());
    return new Failed(id, true, role.storedEndOffset());
  }

  private Failed markExpectedEnd(Failed entry) throws IOException {
    Directory partition = logDir.directory().directory(entry.id().dirName());
    ExpectedEndMarker.raise(partition, entry.expectedEndOffset());
    return entry;
  }

  /** Handles a log that could not be opened. Its partition is offline. */
  void onOpenFailed(LogId id) {
    if (!stopped && !isKnown(id)) {
      add(new Failed(id, false, 0));
    }
  }

  /** Schedules a partition that has just stopped serving to be reopened from this directory. */
  void interrupted(LogId id) {
    if (!stopped && !isKnown(id)) {
      add(new Failed(id, true, 0));
    }
  }

  private boolean isKnown(LogId id) {
    Failed known = failed.get(id.dirName());
    return known != null && known.id().equals(id);
  }

  private void add(Failed entry) {
    if (failed.isEmpty() && shard.clock().monotonicMs() - lastEmptyMs > 2 * MAX_BACKOFF_MS) {
      attempts = 0; // a disk that keeps failing keeps its longer backoff
    }
    failed.put(entry.id().dirName(), entry);
    schedule();
  }

  /** Schedules a probe, after a failure that the directory may have caused. */
  void suspect() {
    suspected = true;
    schedule();
  }

  /** True from the directory's failure until it responds to a probe again. */
  boolean isLogDirFailed() {
    return logDirFailed;
  }

  /** True while this shard serves nothing from the directory; callable from any thread. */
  boolean isOffline() {
    return isOffline;
  }

  private void schedule() {
    boolean needed = !failed.isEmpty() || suspected || logDirFailed;
    if (timer == null && !busy && needed && !stopped) {
      long backoffMs = Math.min(MAX_BACKOFF_MS, INITIAL_BACKOFF_MS << attempts);
      attempts = Math.min(attempts + 1, MAX_DOUBLINGS);
      timer = shard.timers().schedule(backoffMs, this::attempt);
    }
  }

  private void attempt() {
    timer = null;
    busy = true;
    int hangsBefore = hangs;
    work.run(
        LogDirWork.PROBES,
        () -> {
          LogDirProbe.run(logDir.directory(), logDir.directoryId());
          return logDir;
        },
        (probed, failure) -> {
          if (hangs == hangsBefore) {
            onProbed(failure);
          }
        });
  }

  /** A sync or a probe has timed out. */
  private void onHang() {
    failImmediately(
        "its I/O hangs (a sync or a probe has taken more than %d s)"
            .formatted(LogDirWork.IO_TIMEOUT_MS / 1000),
        true);
  }

  /**
   * Fails the directory without probing. {@code isFirst} is false if another shard found the
   * failure.
   */
  void failImmediately(String reason, boolean isFirst) {
    if (stopped || logDirFailed) {
      return;
    }
    hangs++;
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
    busy = true;
    failures = MAX_METADATA_DIR_FAILURES;
    handleLogDirFailure(reason, isFirst);
  }

  private void onProbed(@Nullable Throwable failure) {
    if (stopped) {
      return;
    }
    if (failure != null && !(failure instanceof LogDirProbe.LogDirFullException)) {
      failures++;
      handleLogDirFailure(String.valueOf(failure.getMessage()), true);
      return;
    }
    failures = 0;
    suspected = false;
    if (logDirFailed) {
      logDirFailed = false;
      isOffline = false;
      LOG.warn(
          "Log directory {} has recovered; reopening its partitions", logDir.directory().path());
    }
    if (failure == null) {
      openNext(new ArrayDeque<>(failed.values()));
    } else {
      LOG.debug("{} is still full: {}", logDir.directory().path(), failure.getMessage());
      finishAttempt();
    }
  }

  private void handleLogDirFailure(String reason, boolean isFirst) {
    String path = logDir.directory().path();
    if (port.holdsMetadataLog(logDir)) {
      if (failures >= MAX_METADATA_DIR_FAILURES) {
        stopped = true;
        abandoned = takeAllOffline(reason);
        if (isFirst) {
          port.onLogDirFailed(logDir, reason);
          port.onFatalError(
              "log directory %s failed, and it holds the metadata log: %s. Repair the disk and restart the broker"
                  .formatted(path, reason));
        }
        return;
      }
      finishAttempt();
      return;
    }
    if (logDirFailed) {
      finishAttempt();
      return;
    }
    logDirFailed = true;
    List<PartitionLog> open = takeAllOffline(reason);
    if (isFirst) {
      port.onLogDirFailed(logDir, reason);
    }
    LOG.error(
        "Log directory {} failed: {}. Its {} partitions are offline; other log directories are unaffected. Repair or mount the disk, and the partitions reopen without a restart",
        path,
        reason,
        failed.size());
    // While the directory hangs, these tasks do not complete, so nothing more is attempted.
    work.run(
        PartitionReplica.SYNCS,
        () -> open,
        (logs, none) -> work.run(QUEUE, () -> closeAll(open), (done, failure) -> finishAttempt()));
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
      open.addAll(takeOffline(entry.id()));
      withdrawOffline(entry);
      partitions.addOffline(
          entry.id(), "log directory %s failed: %s".formatted(logDir.directory().path(), reason));
    }
    isOffline = true;
    return open;
  }

  private List<PartitionLog> closeAll(List<PartitionLog> logs) {
    logs.forEach(LogCloser::closeQuietly);
    return logs;
  }

  private void finishAttempt() {
    busy = false;
    if (failed.isEmpty()) {
      lastEmptyMs = shard.clock().monotonicMs();
    }
    schedule();
  }

  private void openNext(ArrayDeque<Failed> remaining) {
    Failed next = remaining.poll();
    while (next != null && !failed.containsValue(next)) {
      next = remaining.poll();
    }
    if (next == null || stopped) {
      finishAttempt();
      return;
    }
    Failed entry = next;
    opening = entry.id();
    List<PartitionLog> old = takeOffline(entry.id());
    int hangsBefore = hangs;
    // Running syncs must complete before the files are reopened.
    work.run(
        PartitionReplica.SYNCS,
        () -> old,
        (log, none) -> {
          if (hangs == hangsBefore) {
            open(entry, old, remaining);
          } else {
            work.run(QUEUE, () -> closeAll(old), (done, failure) -> onOpenFinished());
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

  private void open(Failed entry, List<PartitionLog> old, ArrayDeque<Failed> remaining) {
    Opener opener = port.opener(entry.id(), logDir.reopenOptions(entry.id()));
    int hangsBefore = hangs;
    Runnable next =
        () -> {
          onOpenFinished();
          if (hangs == hangsBefore) {
            openNext(remaining);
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
            log.scrubbing().requireNotCondemned();
          }
          if (entry.expectedEndOffset() > 0) {
            logDir.directory().directory(entry.id().dirName()).create();
            Failed unused = markExpectedEnd(entry);
          }
          return opener.open();
        },
        (log, failure) -> {
          if (log == null) {
            onReopenFailed(entry, String.valueOf(failure == null ? "" : failure.getMessage()));
            if (failure instanceof CorruptLogException) {
              LOG.error("{} stays offline: {}", entry.id(), failure.getMessage());
              if (failed.remove(entry.id().dirName(), entry)) {
                withdrawOffline(entry);
                port.onDamaged(entry.id());
              }
            }
            next.run();
          } else if (stopped || hangs != hangsBefore || !failed.containsValue(entry)) {
            LogCloser.closeQuietly(log);
            next.run();
          } else {
            admitAndServe(entry, log, next);
          }
        });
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
  private void admitAndServe(Failed entry, PartitionLog log, Runnable next) {
    try {
      withdrawals.admit(log);
    } catch (IOException e) {
      onReopenFailed(entry, String.valueOf(e.getMessage()));
      LogCloser.closeQuietly(log);
      next.run();
      return;
    }
    int hangsBefore = hangs;
    if (!entry.served() || !port.isLed(entry.id())) {
      serve(entry, log, hangsBefore);
      next.run();
      return;
    }
    Reply<Integer> renewed =
        Reply.of(
            leaderEpoch -> {
              serve(entry, log, hangsBefore);
              next.run();
            },
            cause -> {
              onReopenFailed(entry, String.valueOf(cause.getMessage()));
              LogCloser.closeQuietly(log);
              next.run();
            });
    if (withdrawals.mayBeIntact(entry.id())) {
      port.renew(entry.id(), renewed);
    } else {
      withdrawals.renewAfterLoss(entry.id(), renewed);
    }
  }

  private void serve(Failed entry, PartitionLog log, int hangsBefore) {
    if (stopped
        || hangs != hangsBefore
        || !port.isAssigned(entry.id())
        || !failed.remove(entry.id().dirName(), entry)) {
      LogCloser.closeQuietly(log);
      return;
    }
    port.serve(log);
    LOG.warn("{} accepts writes again, from offset {}", entry.id(), log.logEndOffset());
  }

  private void onOpenFinished() {
    opening = null;
    Runnable waiting = whenOpened;
    whenOpened = null;
    if (waiting != null) {
      waiting.run();
    }
  }

  /** True while a deleted partition with the same directory name is being opened. */
  boolean occupies(LogId id) {
    LogId other = opening;
    return other != null && other.dirName().equals(id.dirName()) && !other.equals(id);
  }

  /**
   * Forgets a deleted partition, then runs {@code andThen}. If the partition is being opened, that
   * waits until the opening ends, because it would recreate the partition directory.
   */
  void forget(LogId id, Runnable andThen) {
    if (isKnown(id)) {
      failed.remove(id.dirName());
    }
    if (id.equals(opening)) {
      whenOpened = andThen;
    } else {
      andThen.run();
    }
  }

  /** Stops reopening. Takes the failed logs that are still open offline, and returns them. */
  List<PartitionLog> stop() {
    stopped = true;
    if (timer != null) {
      timer.cancel();
    }
    List<PartitionLog> open = new ArrayList<>(abandoned == null ? List.of() : abandoned);
    failed.values().forEach(entry -> open.addAll(takeOffline(entry.id())));
    return open;
  }
}
