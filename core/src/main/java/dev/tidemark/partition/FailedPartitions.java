package dev.tidemark.partition;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Shortage;
import dev.tidemark.env.Timers;
import dev.tidemark.log.CorruptLog;
import dev.tidemark.log.ExpectedEndMarker;
import dev.tidemark.log.LogId;
import dev.tidemark.log.LogOpening;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.logdir.LogCloser;
import dev.tidemark.logdir.LogDirCheckpoint;
import dev.tidemark.logdir.LogDirProbe;
import dev.tidemark.logdir.LogDirWork;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.metadata.Reply;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionReplica;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks and reopens the failed partitions of one log directory: those whose log failed or could not be opened, or all of them if the directory itself has failed.
 *
 * <p>The directory is probed with a backoff. While it is full, a partition that was open continues to serve reads. Once a probe succeeds, the partitions are reopened one at a time in the background, as after an unclean shutdown. Those that this broker leads start a new leader epoch. Owned by the data shard; costs nothing while nothing has failed.
 */
public final class FailedPartitions {
  private static final Logger LOG = LoggerFactory.getLogger(FailedPartitions.class);
  private static final long FIRST_PAUSE_MS = 500;
  private static final long MAX_PAUSE_MS = 30_000;
  private static final int MAX_DOUBLINGS = 6;
  private static final String QUEUE = "repair";

  /** The number of consecutive failed probes of the metadata log's directory that stop the broker. */
  private static final int PROBES_BEFORE_THE_END = 3;

  private final Shard shard;
  private final LogDirWork work;
  private final LogDirectory folder;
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
  private boolean folderFailed;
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
    @Nullable Opener opener(LogId id, LogOpening opening);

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
    boolean isIndispensable(LogDirectory folder);

    /** Makes the other shards take their partitions in this directory offline too. */
    void folderFailed(LogDirectory folder, String why);

    /** Stops the broker, with a one-line reason. */
    void cannotGoOn(String why);
  }

  /** Opens one log; blocks. */
  @FunctionalInterface
  interface Opener {
    PartitionLog open() throws IOException;
  }

  /** A failed partition. {@code served} is true if it was open in this incarnation, and so needs a new leader epoch. Other brokers may rely on its log up to {@code expectedEndOffset}. */
  private record Failed(LogId id, boolean served, long expectedEndOffset) {}

  FailedPartitions(
      Shard shard,
      Shard first,
      LogDirectory folder,
      Partitions partitions,
      ReplicaWithdrawals withdrawals,
      Port port) {
    this.withdrawals = withdrawals;
    this.shard = shard;
    this.work = new LogDirWork(shard, first, folder.directory(), this::onHang);
    this.folder = folder;
    this.partitions = partitions;
    this.port = port;
  }

  /** The background queues of this log directory. */
  public LogDirWork work() {
    return work;
  }

  /** Handles a log that has started to reject appends. It still serves reads. */
  void logFailed(PartitionLog log) {
    if (stopped) {
      return;
    }
    if (!isKnown(log.id())) {
      tell(log);
      Failed one = withdraw(log.id());
      add(one);
      if (one.expectedEndOffset() > 0) {
        // Written now in case the process is killed. If this fails, it is repeated before
        // reopening.
        work.run(QUEUE, () -> markExpectedEnd(one), (done, failure) -> {});
      }
    }
  }

  private void tell(PartitionLog log) {
    LogId id = log.id();
    if (Shortage.FILE_DESCRIPTORS.explains(log.failure()) || log.hasFailedUnexpectedly()) {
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
          folder.directory().path());
    }
  }

  /** Withdraws the replica from ISR and ELR, since the others may still be able to write and must not rely on it. */
  private Failed withdraw(LogId id) {
    PartitionReplica role = partitions.role(id.topicId(), id.partition());
    if (role == null) {
      return new Failed(id, true, 0);
    }
    withdrawals.onFailed(id, role.leaderEpoch());
    return new Failed(id, true, role.heldEndOffset());
  }

  private Failed markExpectedEnd(Failed one) throws IOException {
    Directory partition = folder.directory().directory(one.id().folderName());
    ExpectedEndMarker.raise(partition, one.expectedEndOffset());
    return one;
  }

  /** Handles a log that could not be opened. Its partition is offline. */
  void openingFailed(LogId id) {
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
    Failed known = failed.get(id.folderName());
    return known != null && known.id().equals(id);
  }

  private void add(Failed one) {
    if (failed.isEmpty() && shard.clock().monotonicMs() - lastEmptyMs > 2 * MAX_PAUSE_MS) {
      attempts = 0; // a disk that keeps failing keeps its longer backoff
    }
    failed.put(one.id().folderName(), one);
    schedule();
  }

  /** Schedules a probe, after a failure that the directory may have caused. */
  void suspect() {
    suspected = true;
    schedule();
  }

  /** True from the directory's failure until it responds to a probe again. */
  boolean isFolderFailed() {
    return folderFailed;
  }

  /** True while this shard serves nothing from the directory; callable from any thread. */
  boolean isOffline() {
    return isOffline;
  }

  private void schedule() {
    boolean needed = !failed.isEmpty() || suspected || folderFailed;
    if (timer == null && !busy && needed && !stopped) {
      long pauseMs = Math.min(MAX_PAUSE_MS, FIRST_PAUSE_MS << attempts);
      attempts = Math.min(attempts + 1, MAX_DOUBLINGS);
      timer = shard.timers().schedule(pauseMs, this::attempt);
    }
  }

  private void attempt() {
    timer = null;
    busy = true;
    int before = hangs;
    work.run(
        LogDirWork.PROBES,
        () -> {
          LogDirProbe.run(folder.directory(), folder.directoryId());
          return folder;
        },
        (answers, failure) -> {
          if (hangs == before) {
            onProbed(failure);
          }
        });
  }

  /** A sync or a probe has timed out. */
  private void onHang() {
    failAtOnce(
        "its I/O hangs (a sync or a probe has taken more than %d s)".formatted(LogDirWork.MAX_MS / 1000),
        true);
  }

  /** Fails the directory without probing. {@code isFirst} is false if another shard found the failure. */
  void failAtOnce(String why, boolean isFirst) {
    if (stopped || folderFailed) {
      return;
    }
    hangs++;
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
    busy = true;
    failures = PROBES_BEFORE_THE_END;
    onFolderFailed(why, isFirst);
  }

  private void onProbed(@Nullable Throwable failure) {
    if (stopped) {
      return;
    }
    if (failure != null && !(failure instanceof LogDirProbe.FolderFull)) {
      failures++;
      onFolderFailed(String.valueOf(failure.getMessage()), true);
      return;
    }
    failures = 0;
    suspected = false;
    if (folderFailed) {
      folderFailed = false;
      isOffline = false;
      LOG.warn(
          "Log directory {} has recovered; reopening its partitions", folder.directory().path());
    }
    if (failure == null) {
      openNext(new ArrayDeque<>(failed.values()));
    } else {
      LOG.debug("{} is still full: {}", folder.directory().path(), failure.getMessage());
      finishAttempt();
    }
  }

  private void onFolderFailed(String why, boolean isFirst) {
    String path = folder.directory().path();
    if (port.isIndispensable(folder)) {
      if (failures >= PROBES_BEFORE_THE_END) {
        stopped = true;
        abandoned = takeAllOffline(why);
        if (isFirst) {
          port.folderFailed(folder, why);
          port.cannotGoOn(
              "log directory %s failed, and it holds the metadata log: %s. Repair the disk and restart the broker"
                  .formatted(path, why));
        }
        return;
      }
      finishAttempt();
      return;
    }
    if (folderFailed) {
      finishAttempt();
      return;
    }
    folderFailed = true;
    List<PartitionLog> open = takeAllOffline(why);
    if (isFirst) {
      port.folderFailed(folder, why);
    }
    LOG.error(
        "Log directory {} failed: {}. Its {} partitions are offline; other log directories are unaffected. Repair or mount the disk, and the partitions reopen without a restart",
        path,
        why,
        failed.size());
    // While the directory hangs, these tasks do not complete, so nothing more is attempted.
    work.run(
        PartitionReplica.SYNCS,
        () -> open,
        (logs, none) -> work.run(QUEUE, () -> closeAll(open), (done, failure) -> finishAttempt()));
  }

  private List<PartitionLog> takeAllOffline(String why) {
    partitions.forEachReplica(
        replica -> {
          LogId id = replica.log().id();
          if (folder.holds(id) && !isKnown(id)) {
            failed.put(id.folderName(), withdraw(id));
          }
        });
    List<PartitionLog> open = new ArrayList<>();
    for (Failed one : failed.values()) {
      open.addAll(takeOffline(one.id()));
      withdrawOffline(one);
      partitions.addOffline(
          one.id(), "log directory %s failed: %s".formatted(folder.directory().path(), why));
    }
    isOffline = true;
    return open;
  }

  private List<PartitionLog> closeAll(List<PartitionLog> logs) {
    logs.forEach(LogCloser::closeUnneeded);
    return logs;
  }

  private void finishAttempt() {
    busy = false;
    if (failed.isEmpty()) {
      lastEmptyMs = shard.clock().monotonicMs();
    }
    schedule();
  }

  private void openNext(ArrayDeque<Failed> left) {
    Failed next = left.poll();
    while (next != null && !failed.containsValue(next)) {
      next = left.poll();
    }
    if (next == null || stopped) {
      finishAttempt();
      return;
    }
    Failed one = next;
    opening = one.id();
    List<PartitionLog> old = takeOffline(one.id());
    int before = hangs;
    // Running syncs must complete before the files are reopened.
    work.run(
        PartitionReplica.SYNCS,
        () -> old,
        (log, none) -> {
          if (hangs == before) {
            open(one, old, left);
          } else {
            work.run(QUEUE, () -> closeAll(old), (done, failure) -> opened());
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
        folder.remember(LogDirCheckpoint.Entry.of(replica, null));
      }
      partitions.takeOffline(id, log.failure() + "; it is being reopened");
      port.wentOffline(id);
    }
    return old;
  }

  private void open(Failed one, List<PartitionLog> old, ArrayDeque<Failed> left) {
    Opener opener = port.opener(one.id(), folder.reopening(one.id()));
    int before = hangs;
    Runnable next =
        () -> {
          opened();
          if (hangs == before) {
            openNext(left);
          }
        };
    if (opener == null) {
      failed.remove(one.id().folderName(), one);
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
          if (one.expectedEndOffset() > 0) {
            folder.directory().directory(one.id().folderName()).create();
            Failed unused = markExpectedEnd(one);
          }
          return opener.open();
        },
        (log, failure) -> {
          if (log == null) {
            openFailed(one, String.valueOf(failure == null ? "" : failure.getMessage()));
            if (failure instanceof CorruptLog) {
              LOG.error("{} stays offline: {}", one.id(), failure.getMessage());
              if (failed.remove(one.id().folderName(), one)) {
                withdrawOffline(one);
                port.onDamaged(one.id());
              }
            }
            next.run();
          } else if (stopped || hangs != before || !failed.containsValue(one)) {
            LogCloser.closeUnneeded(log);
            next.run();
          } else {
            lead(one, log, next);
          }
        });
  }

  private void withdrawOffline(Failed one) {
    if (one.served()) {
      withdrawals.onOfflineAfterServing(one.id());
    } else {
      withdrawals.onOffline(one.id());
    }
  }

  private void openFailed(Failed one, String why) {
    LOG.debug("Failed to reopen {}: {}", one.id(), why);
    if (failed.containsValue(one)) {
      partitions.addOffline(one.id(), why);
      if (one.served()) {
        withdrawals.onReopenFailed(one.id());
      } else {
        withdrawals.onOffline(one.id());
      }
    }
  }

  /** Serves a reopened log. A leader first needs a new epoch, because its log may have lost unsynced records. */
  private void lead(Failed one, PartitionLog log, Runnable next) {
    try {
      withdrawals.admit(log);
    } catch (IOException e) {
      openFailed(one, String.valueOf(e.getMessage()));
      LogCloser.closeUnneeded(log);
      next.run();
      return;
    }
    int before = hangs;
    if (!one.served() || !port.isLed(one.id())) {
      serve(one, log, before);
      next.run();
      return;
    }
    Reply<Integer> renewed =
        new Reply<>() {
          @Override
          public void succeed(Integer leaderEpoch) {
            serve(one, log, before);
            next.run();
          }

          @Override
          public void fail(Throwable cause) {
            openFailed(one, String.valueOf(cause.getMessage()));
            LogCloser.closeUnneeded(log);
            next.run();
          }
        };
    if (withdrawals.mayBeIntact(one.id())) {
      port.renew(one.id(), renewed);
    } else {
      withdrawals.renewAfterLoss(one.id(), renewed);
    }
  }

  private void serve(Failed one, PartitionLog log, int before) {
    if (stopped
        || hangs != before
        || !port.isAssigned(one.id())
        || !failed.remove(one.id().folderName(), one)) {
      LogCloser.closeUnneeded(log);
      return;
    }
    port.serve(log);
    LOG.warn("{} accepts writes again, from offset {}", one.id(), log.logEndOffset());
  }

  private void opened() {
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
    return other != null && other.folderName().equals(id.folderName()) && !other.equals(id);
  }

  /** Forgets a deleted partition, then runs {@code andThen}. If the partition is being opened, that waits until the opening ends, because it would recreate the partition directory. */
  void forget(LogId id, Runnable andThen) {
    if (isKnown(id)) {
      failed.remove(id.folderName());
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
    failed.values().forEach(one -> open.addAll(takeOffline(one.id())));
    return open;
  }
}
