package dev.tidemark.partition.hosting;

import dev.tidemark.env.Reply;
import dev.tidemark.env.Timers;
import dev.tidemark.log.common.LogId;
import dev.tidemark.logdir.CopySpace;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.partition.ReplicaSlot;
import dev.tidemark.partition.ReplicaSlots;
import dev.tidemark.partition.SlotState;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a damaged replica {@link SlotState#MEASURING} until its new copy fits, since a full volume
 * would fail the healthy partitions on it too. Then claims the space until the copy has caught up.
 * The copy is assumed to be as large as the leader's log or the damaged segments, whichever is
 * larger. Owned by the data shard.
 */
final class SpaceForCopy {
  private static final Logger LOG = LoggerFactory.getLogger(SpaceForCopy.class);
  private static final long CHECK_INTERVAL_MS = 5_000;
  private static final long PROGRESS_INTERVAL_MS = 250;

  /** For indexes and new records. */
  private static final int SPARE_PERCENT = 10;

  private final Timers timers;
  private final HostedLogs logs;
  private final ReplicaSlots slots;
  private final LogPatcher leaders;
  private final ReplicaSlot slot;
  private final LogId id;
  private final LogDirectory target;
  private final CopySpace.Claim claim;
  private final BooleanSupplier mayStart;
  private final Runnable onReplacing;
  private long copyBytes;
  private long lastLeaderBytes;
  private boolean isMeasured;
  private Timers.@Nullable Timer awaitingSize;
  private boolean hasWarned;

  SpaceForCopy(
      Timers timers,
      HostedLogs logs,
      ReplicaSlots slots,
      LogPatcher leaders,
      ReplicaSlot slot,
      LogDirectory target,
      BooleanSupplier mayStart,
      Runnable onReplacing) {
    this.timers = timers;
    this.logs = logs;
    this.slots = slots;
    this.leaders = leaders;
    this.slot = slot;
    this.id = slot.id();
    this.target = target;
    this.claim = target.copySpace().newClaim();
    this.mayStart = mayStart;
    this.onReplacing = onReplacing;
    this.copyBytes = slot.damage().copyBytes();
    this.lastLeaderBytes = copyBytes;
  }

  private record Result(long copyBytes, boolean fits) {}

  /** Only the first check waits for the leader's size. Later ones use the last that has arrived. */
  void check() {
    awaitingSize = null;
    if (!mayStart.getAsBoolean()) {
      cancel();
      return;
    }
    if (isMeasured) {
      claim(lastLeaderBytes);
    } else {
      awaitingSize = timers.schedule(CHECK_INTERVAL_MS, this::check);
    }
    leaders.measure(id, Objects.requireNonNull(logs.roles().state(id)).leader, this::onMeasured);
  }

  private void onMeasured(long leaderBytes) {
    isMeasured = true;
    if (leaderBytes >= 0) {
      lastLeaderBytes = leaderBytes;
    }
    if (awaitingSize != null) {
      awaitingSize.cancel();
      awaitingSize = null;
      claim(lastLeaderBytes);
    }
  }

  private void claim(long leaderBytes) {
    if (!mayStart.getAsBoolean()) {
      cancel();
      return;
    }
    LogDirectory holder = logs.logDirOf(id);
    logs.failedIn(target)
        .work()
        .shared()
        .run(
            CopySpace.QUEUE,
            () -> {
              long fileBytes = holder == null ? 0 : holder.copySpace().segmentBytes(id);
              long bytes = Math.max(leaderBytes, fileBytes);
              // Without files there is no spare, so a log that has fitted before fits again.
              return new Result(
                  bytes, claim.tryAcquire(id, bytes, fileBytes * SPARE_PERCENT / 100));
            },
            Reply.of(
                this::onChecked,
                failure -> {
                  LOG.debug(
                      "Cannot check the space for {}; will retry: {}", id, failure.getMessage());
                  cancel();
                  logs.suspectLogDirs();
                }));
  }

  private void onChecked(Result result) {
    copyBytes = result.copyBytes();
    if (!mayStart.getAsBoolean()) {
      cancel();
    } else if (result.fits()) {
      slot.transitionToReplacing(measured());
      onReplacing.run();
      trackProgress();
    } else {
      warnOnce();
      timers.schedule(CHECK_INTERVAL_MS, this::check);
    }
  }

  private void warnOnce() {
    if (!hasWarned) {
      hasWarned = true;
      LOG.warn(
          "{} is damaged, and a new copy of {} bytes does not fit in {}. Free some space, as 'tidemark doctor' advises; the copy then starts without a restart",
          id,
          copyBytes,
          target.directory().path());
    }
  }

  private ReplicaSlot.Damage measured() {
    return new ReplicaSlot.Damage(
        slot.damage().isDetached(), slot.damage().isCondemned(), copyBytes);
  }

  private void cancel() {
    claim.release();
    if (slot.state() == SlotState.MEASURING) {
      slot.transitionToDamaged(measured());
    }
  }

  private void trackProgress() {
    PartitionRegistration state = logs.roles().state(id);
    ReplicaSlot current = slots.of(id);
    // A repair that starts over makes its own claim.
    boolean startsOver = current.state().isDamaged() && current.state() != SlotState.REPLACING;
    if (!logs.isOpen()
        || startsOver
        || state == null
        || !logs.roles().isAssigned(state)
        || logs.roles().isElectable(state)) {
      claim.release();
      return;
    }
    if (current.state().isHosted()) {
      claim.setRemaining(copyBytes - current.replica().log().sizeInBytes());
    }
    timers.schedule(PROGRESS_INTERVAL_MS, this::trackProgress);
  }
}
