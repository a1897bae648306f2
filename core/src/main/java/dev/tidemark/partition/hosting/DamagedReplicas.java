package dev.tidemark.partition.hosting;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Probe;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Timers;
import dev.tidemark.log.common.LogId;
import dev.tidemark.logdir.LogDirWork;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.partition.Partitions;
import dev.tidemark.partition.ReplicaSlot;
import dev.tidemark.partition.SlotState;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Patches each damaged replica, or else replaces it with an empty one, which is copied from its
 * leader (docs/internals/storage.md). Owned by the data shard.
 *
 * <p>A replica is changed only while another broker leads and after {@link ReplicaWithdrawals} has
 * removed it from ISR and ELR. Until then its files may be the best copy. They are kept afterwards
 * too, so the replica also waits for {@link SpaceForCopy}.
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
  private LogPatcher patcher = (target, onDone) -> onDone.accept(false);
  private boolean isScheduled;

  DamagedReplicas(
      Timers timers, HostedLogs logs, Partitions partitions, ReplicaWithdrawals withdrawals) {
    this.timers = timers;
    this.logs = logs;
    this.partitions = partitions;
    this.withdrawals = withdrawals;
  }

  void setPatcher(LogPatcher patcher) {
    this.patcher = patcher;
  }

  /** Takes a replica offline until it is patched or copied again. */
  void add(ReplicaSlot slot, boolean isDetached, boolean isCondemned) {
    slot.transitionToDamaged(new ReplicaSlot.Damage(isDetached, isCondemned, 0));
    schedule();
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

  /**
   * Starts the repairs that the metadata allows, and checks again while damaged replicas remain.
   */
  void repair() {
    List<ReplicaSlot> next =
        logs.isOpen() ? partitions.slots().nextDamaged(MAX_REPAIRS_PER_CHECK) : List.of();
    if (!next.isEmpty()) {
      next.forEach(this::repair);
      schedule();
    }
  }

  private void repair(ReplicaSlot slot) {
    LogId id = slot.id();
    if (slot.state() != SlotState.DAMAGED || !canRecreate(slot)) {
      return;
    }
    LogDirectory logDir = logs.logDirOf(id);
    // A copy is measured only after patching has failed.
    if (logDir == null || slot.damage().isDetached() || slot.damage().copyBytes() > 0) {

      copy(slot);
    } else if (logs.onlineLogDirs().contains(logDir)) {
      slot.transitionToPatching();
      patcher.patch(
          new LogPatcher.Target(
              id,
              logDir,
              logs.failedIn(logDir).work(),
              slot.damage().isCondemned(),
              () -> canRecreate(slot) ? requireNonNull(logs.roles().state(id)).leader : -1),
          isPatched -> onPatchingEnded(slot, logDir, isPatched));
    }
  }

  private void onPatchingEnded(ReplicaSlot slot, LogDirectory logDir, boolean isPatched) {
    if (slot.state() == SlotState.ORPHANED) {
      logs.deletion().deleteClosed(slot);
    } else if (isPatched && logs.isOpen()) {
      logs.failedIn(logDir).interrupted(slot);
    } else {
      slot.transitionToDamaged(slot.damage());
      copy(slot);
    }
  }

  private void copy(ReplicaSlot slot) {
    LogId id = slot.id();
    List<LogDirectory> logDirs =
        logs.logDirs().stream().filter(one -> one.holds(id) || one.isCheckpointed(id)).toList();
    BooleanSupplier mayStart = () -> canRecreate(slot) && logs.onlineLogDirs().containsAll(logDirs);
    if (slot.state() == SlotState.DAMAGED && mayStart.getAsBoolean()) {
      slot.transitionToMeasuring();
      LogDirectory target = targetOf(slot);
      if (target == null) {
        slot.transitionToReplacing(slot.damage()); // its log directory is not chosen yet
        setAside(slot, logDirs);
      } else {
        new SpaceForCopy(
                timers,
                logs,
                partitions.slots(),
                patcher,
                slot,
                target,
                mayStart,
                () -> setAside(slot, logDirs))
            .check();
      }
    }
  }

  /**
   * The assigned log directory if that is online, or else the only one, or the one that has the
   * files, or null.
   */
  private @Nullable LogDirectory targetOf(ReplicaSlot slot) {
    Uuid assigned = logs.roles().directory(requireNonNull(logs.roles().state(slot.id())));
    for (LogDirectory logDir : logs.onlineLogDirs()) {
      if (logDir.directoryId().equals(assigned)) {
        return logDir;
      }
    }
    List<LogDirectory> online = logs.onlineLogDirs();
    return online.size() == 1 ? online.get(0) : logs.logDirOf(slot.id());
  }

  private boolean canRecreate(ReplicaSlot slot) {
    LogId id = slot.id();
    PartitionRegistration state = logs.roles().state(id);
    return logs.isOpen()
        && slot.state().isDamaged()
        && state != null
        && state.hasLeader()
        && withdrawals.isWithdrawn(id);
  }

  private void setAside(ReplicaSlot slot, List<LogDirectory> remaining) {
    LogId id = slot.id();
    if (remaining.isEmpty() || !canRecreate(slot)) {
      finish(slot, null);
      return;
    }
    LogDirectory logDir = remaining.get(0);
    Consumer<@Nullable Throwable> next =
        failure -> {
          if (failure == null) {
            setAside(slot, remaining.subList(1, remaining.size()));
          } else {
            finish(slot, failure);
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
            Reply.of(done -> forget(id, logDir, next), failure -> finish(slot, failure)));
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

  private void finish(ReplicaSlot slot, @Nullable Throwable failure) {
    LogId id = slot.id();
    if (failure != null) {
      logs.suspectLogDirs();
      LOG.debug(
          "Failed to set aside the damaged files of {}; will retry: {}", id, failure.getMessage());
    }
    if (slot.state() == SlotState.ORPHANED) {
      logs.deletion().deleteClosed(slot);
    } else if (failure == null && canRecreate(slot)) {
      recreate(slot, requireNonNull(logs.roles().state(id)));
    } else {
      slot.transitionToDamaged(slot.damage());
    }
  }

  private void recreate(ReplicaSlot slot, PartitionRegistration state) {
    LogId id = slot.id();
    Probe.DAMAGED_REPLICA_BEGINS_ANEW.reached();
    LOG.warn("{} is being copied again from its leader, broker {}", id, state.leader);
    Uuid directoryId =
        slot.damage().isDetached() ? DirectoryId.UNASSIGNED : logs.roles().directory(state);
    slot.transitionToFree();
    logs.recreate(id, directoryId);
  }
}
