package dev.tidemark.partition;

import static java.util.Objects.requireNonNull;

import dev.tidemark.log.common.LogId;
import dev.tidemark.logdir.AssignedLog;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.LedEnd;
import org.jspecify.annotations.Nullable;

/**
 * One partition directory name, the replica that uses it, and that replica's {@link SlotState}. A
 * transition that the table lacks throws {@link IllegalStateException} and changes nothing.
 *
 * <p>A job keeps the slot that it started with, and reads its state to learn what has happened
 * meanwhile. The object is not reused once it is free or serves again, so a late callback cannot
 * mistake a later replica for its own. Owned by the data shard.
 */
public final class ReplicaSlot {
  private final ReplicaSlots slots;
  private final LogId id;
  private volatile SlotState state;
  private volatile String offlineReason = "";
  private @Nullable HostedReplica replica;
  private @Nullable LedEnd ledEnd;
  private @Nullable Failure failure;
  private @Nullable Damage damage;
  private @Nullable AssignedLog successor;

  /**
   * What reopening a log needs to know.
   *
   * @param served whether it has been open since the broker started, and so needs a new leader
   *     epoch
   * @param expectedEndOffset other brokers may rely on the log up to here
   * @param formerEndOffset while it served, the log ended at or below this
   */
  public record Failure(
      LogDirectory logDir, boolean served, long expectedEndOffset, long formerEndOffset) {}

  /**
   * What copying a replica again needs to know.
   *
   * @param isDetached its log directory was removed from {@code log.dirs}; it may be intact there
   * @param isCondemned a patch is known not to be enough
   * @param copyBytes the size of its files when they were last measured; 0 if unknown
   */
  public record Damage(boolean isDetached, boolean isCondemned, long copyBytes) {}

  ReplicaSlot(ReplicaSlots slots, LogId id, @Nullable HostedReplica serving) {
    this.slots = slots;
    this.id = id;
    this.replica = serving;
    this.state = serving == null ? SlotState.FREE : SlotState.SERVING;
  }

  /** The replica that uses the name, which may belong to a deleted topic. */
  public LogId id() {
    return id;
  }

  /** Callable from any thread. */
  public SlotState state() {
    return state;
  }

  /** Only while the replica is hosted or closing. */
  public HostedReplica replica() {
    return requireNonNull(replica);
  }

  /** Only while {@link SlotState#isFailed}. */
  public Failure failure() {
    return requireNonNull(failure);
  }

  /** Only while {@link SlotState#isDamaged}. */
  public Damage damage() {
    return requireNonNull(damage);
  }

  /** How the replica that was last hosted here ended, if it was the leader. */
  public @Nullable LedEnd ledEnd() {
    return ledEnd;
  }

  String offlineReason() {
    return offlineReason;
  }

  /** Sets the reason that clients get. Call before the slot goes offline, or while it is. */
  public void setOfflineReason(String reason) {
    offlineReason = reason;
  }

  /** The new log that waits for the name, or null. */
  public @Nullable AssignedLog successor() {
    return successor;
  }

  /** Lets a new log wait until the name is free. It replaces one that was assigned earlier. */
  public void setSuccessor(AssignedLog next) {
    boolean hasName = next.id().equals(id) && (state.isHosted() || state.isOffline());
    if (!hasName) {
      successor = next;
      slots.onAwaited(this);
    }
  }

  public void transitionToFree() {
    transitionTo(SlotState.FREE);
  }

  public void transitionToClearing(AssignedLog next) {
    transitionTo(SlotState.CLEARING, () -> successor = next);
  }

  public void transitionToOpening() {
    transitionTo(SlotState.OPENING);
  }

  public void transitionToServing(HostedReplica opened) {
    transitionTo(SlotState.SERVING, () -> replica = opened);
  }

  public void transitionToSwitching() {
    transitionTo(SlotState.SWITCHING);
  }

  public void transitionToReadOnly(Failure cause) {
    transitionTo(SlotState.READ_ONLY, () -> failure = cause);
  }

  public void transitionToFailing() {
    transitionTo(SlotState.FAILING);
  }

  public void transitionToFailed(Failure cause) {
    transitionTo(SlotState.FAILED, () -> failure = cause);
  }

  public void transitionToReopening() {
    transitionTo(SlotState.REOPENING);
  }

  public void transitionToDamaged(Damage found) {
    transitionTo(SlotState.DAMAGED, () -> damage = found);
  }

  public void transitionToPatching() {
    transitionTo(SlotState.PATCHING);
  }

  public void transitionToMeasuring() {
    transitionTo(SlotState.MEASURING);
  }

  public void transitionToReplacing(Damage measured) {
    transitionTo(SlotState.REPLACING, () -> damage = measured);
  }

  public void transitionToUnavailable() {
    transitionTo(SlotState.UNAVAILABLE);
  }

  public void transitionToClosing() {
    transitionTo(SlotState.CLOSING);
  }

  public void transitionToOrphaned() {
    transitionTo(SlotState.ORPHANED);
  }

  public void transitionToDeleting() {
    transitionTo(SlotState.DELETING);
  }

  private void transitionTo(SlotState next) {
    transitionTo(next, () -> {});
  }

  private void transitionTo(SlotState next, Runnable setDetails) {
    SlotState previous = state;
    if (!previous.successors().contains(next)) {
      throw new IllegalStateException(
          "Replica %s cannot go from %s to %s".formatted(id, previous, next));
    }
    slots.beforeTransition(this);
    setDetails.run();
    if (!next.isHosted() && next != SlotState.CLOSING && replica != null) {
      ledEnd = replica.ledEnd();
      replica = null;
    }
    if (previous == SlotState.CLEARING && next.isOffline()) {
      successor = null; // it has the name now
    }
    state = next;
    slots.afterTransition(this, previous);
  }
}
