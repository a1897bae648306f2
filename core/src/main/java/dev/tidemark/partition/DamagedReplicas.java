package dev.tidemark.partition;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Probe;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Timers;
import dev.tidemark.log.LogId;
import dev.tidemark.logdir.LogDirWork;
import dev.tidemark.logdir.LogDirectory;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks damaged or missing replicas until each is copied again from its leader
 * (docs/decisions/0020-a-damaged-replica-is-copied-anew.md). Owned by the data shard.
 *
 * <p>A replica is recreated only while another broker leads and after {@link ReplicaWithdrawals}
 * has removed it from ISR and ELR. Until then its files may be the best copy.
 */
final class DamagedReplicas {
  private static final Logger LOG = LoggerFactory.getLogger(DamagedReplicas.class);
  private static final long CHECK_INTERVAL_MS = 500;

  /** The limit on repairs started per check, since each needs syncs. */
  private static final int MAX_REPAIRS_PER_CHECK = 8;

  private final Timers timers;
  private final HostedLogs logs;
  private final Partitions partitions;
  private final ReplicaWithdrawals withdrawals;
  private final Set<LogId> damaged = new LinkedHashSet<>();

  /** Replicas whose log directory was removed from {@code log.dirs}. They may be intact there. */
  private final Set<LogId> detached = new HashSet<>();

  private final Set<String> settingAside = new HashSet<>();
  private boolean isScheduled;

  DamagedReplicas(
      Timers timers, HostedLogs logs, Partitions partitions, ReplicaWithdrawals withdrawals) {
    this.timers = timers;
    this.logs = logs;
    this.partitions = partitions;
    this.withdrawals = withdrawals;
  }

  /** Adds a replica that is offline because its files are damaged or missing. */
  void add(LogId id) {
    damaged.add(id);
    schedule();
  }

  /** Adds a replica that is offline because its log directory is no longer configured. */
  void addDetached(LogId id) {
    detached.add(id);
    add(id);
  }

  boolean isDamaged(LogId id) {
    return damaged.contains(id) && !detached.contains(id);
  }

  private void schedule() {
    if (!isScheduled) {
      timers.schedule(
          CHECK_INTERVAL_MS,
          () -> {
            isScheduled = false;
            repair();
          });
      isScheduled = true;
    }
  }

  /** Removes a replica that was deleted or reassigned. */
  void forget(LogId id) {
    detached.remove(id);
    damaged.remove(id);
  }

  /**
   * Starts the repairs that the metadata allows, and checks again while damaged replicas remain.
   */
  void repair() {
    if (!logs.isOpen() || damaged.isEmpty()) {
      return;
    }
    for (LogId id : damaged.stream().limit(MAX_REPAIRS_PER_CHECK).toList()) {
      damaged.remove(id);
      damaged.add(id); // moves it to the end, so that the others get their turn
      repair(id);
    }
    schedule();
  }

  private void repair(LogId id) {
    List<LogDirectory> logDirs =
        logs.logDirs().stream().filter(one -> one.holds(id) || one.isCheckpointed(id)).toList();
    if (canRecreate(id)
        && logs.onlineLogDirs().containsAll(logDirs)
        && settingAside.add(id.dirName())) {
      setAside(id, logDirs);
    }
  }

  private boolean canRecreate(LogId id) {
    PartitionRegistration state = logs.roles().state(id);
    return logs.isOpen()
        && damaged.contains(id)
        && state != null
        && state.hasLeader()
        && withdrawals.isWithdrawn(id);
  }

  /** True while the directory of this name is being renamed. */
  boolean occupies(LogId id) {
    return !settingAside.isEmpty() && settingAside.contains(id.dirName());
  }

  private void setAside(LogId id, List<LogDirectory> remaining) {
    if (remaining.isEmpty() || !canRecreate(id)) {
      finish(id, null);
      return;
    }
    LogDirectory logDir = remaining.get(0);
    Consumer<@Nullable Throwable> next =
        failure -> {
          if (failure == null) {
            setAside(id, remaining.subList(1, remaining.size()));
          } else {
            finish(id, failure);
          }
        };
    logs.failedIn(logDir)
        .work()
        .run(
            LogDirWork.NAMES,
            () -> {
              logDir.setAsideDamaged(id);
              return id;
            },
            Reply.of(done -> forget(id, logDir, next), failure -> finish(id, failure)));
  }

  private void forget(LogId id, LogDirectory logDir, Consumer<@Nullable Throwable> next) {
    logs.checkpointIn(logDir)
        .forget(
            id,
            failure -> {
              if (failure == null) {
                logDir.forget(id);
              }
              next.accept(failure);
            });
  }

  private void finish(LogId id, @Nullable Throwable failure) {
    settingAside.remove(id.dirName());
    if (failure != null) {
      logs.suspectLogDirs();
      LOG.debug(
          "Failed to set aside the damaged files of {}; will retry: {}", id, failure.getMessage());
    } else if (canRecreate(id)) {
      recreate(id, requireNonNull(logs.roles().state(id)));
    }
    logs.onNamesFreed();
  }

  private void recreate(LogId id, PartitionRegistration state) {
    Probe.DAMAGED_REPLICA_BEGINS_ANEW.reached();
    LOG.warn("{} is being copied again from its leader, broker {}", id, state.leader);
    damaged.remove(id);
    partitions.removeOffline(id);
    logs.recreate(id, detached.remove(id) ? DirectoryId.UNASSIGNED : logs.roles().directory(state));
  }
}
