package dev.tidemark.tier.leader;

import dev.tidemark.env.Probe;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.metadata.TierMark;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.isr.FollowerProof;
import dev.tidemark.tier.RemoteObject;
import org.jspecify.annotations.Nullable;

/** Extends one leader's history: uploads an object when one is due, and commits it. */
final class Uploader {
  private static final long NOT_DUE = Long.MIN_VALUE;

  /** An object that is in the bucket, and the mark that it extends. */
  private record Uploaded(RemoteObject object, TierMark base, int owner) {
    @Nullable TierMark appendTo(TierMark mark) {
      boolean fits =
          mark.generation() == base.generation()
              && mark.revision() == base.revision()
              && mark.head() == base.head()
              && mark.endOffset() == base.endOffset();
      return fits
          ? mark.extendedTo(
                  object.endOffset(),
                  object.lastEpoch(),
                  object.id(),
                  mark.summary().plus(object.bytes(), object.maxTimestampMs(), object.arrivalMs()))
              .ownedBy(owner)
          : null;
    }
  }

  private final LeaderContext context;
  private final PartitionLeader leader;
  private final PartitionLog log;
  private final Runnable onProgress;
  private boolean isBusy;
  private @Nullable Upload running;
  private @Nullable Uploaded uncommitted;
  private long dueSinceMs = NOT_DUE;
  private @Nullable String damage;

  Uploader(LeaderContext context, PartitionLeader leader, Runnable onProgress) {
    this.context = context;
    this.leader = leader;
    this.log = leader.log();
    this.onProgress = onProgress;
  }

  /** Records whether an upload is due, and starts it if {@code mayStart}. */
  void step(TierMark mark, boolean isDue, boolean mayStart) {
    if (!isDue) {
      dueSinceMs = NOT_DUE;
      damage = null;
    } else if (dueSinceMs == NOT_DUE) {
      dueSinceMs = context.nowMs();
    }
    if (isBusy || !mayStart) {
      return;
    }
    if (uncommitted != null) {
      commit(uncommitted);
    } else if (isDue && mark.endOffset() < limit()) {
      context.slots().acquire(this::upload);
      isBusy = true;
    }
  }

  /**
   * Records below this are decided, and not in doubt among the replicas. Nothing compares or
   * repairs them once they are only in the bucket.
   */
  private long limit() {
    long limit = Math.min(leader.lastStableOffset(), leader.marks().differenceOffset());
    for (FollowerProof follower : leader.followerProofs()) {
      if (follower.isDifferent() && leader.inSyncReplicas().contains(follower.brokerId())) {
        limit = Math.min(limit, follower.unprovenOffset());
      }
    }
    return leader.marks().differs() || limit >= log.logStartOffset()
        ? limit
        : leader.lastStableOffset();
  }

  private void upload() {
    TierMark mark = context.tiers().markOf(log.id());
    Ownership.Proof proof = context.ownership().proof();
    if (leader.isStopped() || !mark.isActive() || proof == null) {
      isBusy = false;
      context.slots().release();
      return;
    }
    running =
        new Upload(
            context,
            leader,
            mark,
            limit(),
            (object, found) -> {
              isBusy = false;
              running = null;
              damage = found;
              if (object != null && proof.equals(context.ownership().proof())) {
                commit(new Uploaded(object, mark, proof.hash()));
              }
            });
    running.start();
  }

  private void commit(Uploaded uploaded) {
    uncommitted = uploaded;
    context
        .tiers()
        .updates()
        .change(leader, uploaded::appendTo, isSettled -> onCommit(uploaded.object, isSettled));
    isBusy = true;
  }

  private void onCommit(RemoteObject object, boolean isSettled) {
    isBusy = false;
    if (!isSettled) {
      return; // the next pass tries again, without another upload
    }
    uncommitted = null;
    TierMark mark = context.tiers().markOf(log.id());
    if (mark.head() == object.id()) {
      Probe.TIER_OBJECT_COMMITTED.reached();
      context.tiers().downloads().onCommitted(log.id(), object, mark);
      dueSinceMs = NOT_DUE;
    }
    onProgress.run();
  }

  void abandon() {
    if (running != null) {
      running.abandon();
    }
  }

  long overdueMs() {
    return dueSinceMs == NOT_DUE ? 0 : context.nowMs() - dueSinceMs;
  }

  /** What holds up this partition alone, or null. */
  @Nullable String problem(TierMark mark) {
    if (damage != null || isBusy || dueSinceMs == NOT_DUE) {
      return damage;
    }
    if (uncommitted != null) {
      return "The controller has not committed the last upload of %s.".formatted(log.id());
    }
    if (mark.endOffset() < limit()) {
      return null;
    }
    String cause =
        limit() < leader.lastStableOffset()
            ? "its replicas differ"
            : limit() < leader.highWatermark()
                ? "a transaction is open"
                : "the records are not committed";
    return "%s cannot be uploaded from offset %d on, since %s.".formatted(log.id(), limit(), cause);
  }
}
