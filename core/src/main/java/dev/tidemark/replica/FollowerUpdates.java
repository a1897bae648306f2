package dev.tidemark.replica;

import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import dev.tidemark.log.epoch.EpochEnd;
import dev.tidemark.replica.isr.FollowerFetch;
import dev.tidemark.replica.isr.ReplicaProgress;
import dev.tidemark.replica.losttail.ElectionLoss;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Applies the progress that followers' Fetch requests report to their leader's state. */
record FollowerUpdates(
    PartitionLeader leader,
    IsrState isrState,
    LeaderLogStart logStart,
    LeaderObservers observers,
    @Nullable ElectionLoss loss) {

  /** See {@link PartitionLeader#recordFetch}. */
  void recordFetch(FollowerFetch fetch) {
    ReplicaProgress follower = isrState.progressOf(fetch.replicaId());
    if (follower == null || leader.reads().validate(fetch) != Errors.NONE) {
      return;
    }
    try {
      leader.log().status().guard("a follower's Fetch", () -> updateIfMatching(follower, fetch));
    } catch (LogOffsetOutOfRangeException e) {
      follower.onMismatch(); // the read for this request reports the error
      if (loss != null && fetch.fetchOffset() < leader.log().logStartOffset()) {
        loss.onFetch(
            fetch.replicaId(), fetch.fetchOffset(), leader.reads().divergingOutside(fetch));
      }
    }
  }

  /** See {@link PartitionLeader#onCaughtUp}. */
  void onCaughtUp(FollowerFetch fetch, long timeMs) {
    ReplicaProgress follower = isrState.progressOf(fetch.replicaId());
    if (follower != null && leader.reads().validate(fetch) == Errors.NONE) {
      follower.onCaughtUpAsOf(timeMs);
      maybeHoldFor(follower);
    }
  }

  private void updateIfMatching(ReplicaProgress follower, FollowerFetch fetch)
      throws LogOffsetOutOfRangeException {
    EpochEnd diverging = Divergence.of(leader, fetch);
    if (loss != null) {
      loss.onFetch(fetch.replicaId(), fetch.fetchOffset(), diverging);
    }
    if (diverging == null && !leader.compaction().mustStartOver(fetch)) {
      updateFollower(follower, fetch);
    } else {
      follower.onMismatch();
    }
  }

  private void updateFollower(ReplicaProgress follower, FollowerFetch fetch) {
    ReplicaContext context = leader.context();
    long nowMs = context.clock().monotonicMs();
    long end = leader.log().logEndOffset();
    context.contacts().recordFetch(fetch.replicaId(), leader.log().id(), nowMs);
    long startBefore = follower.logStartOffset();
    long brokerEpochBefore = follower.brokerEpoch();
    if (!follower.hasFetched()) {
      observers.onFirstFetch();
    }
    follower.onFetch(fetch, end, nowMs);
    logStart.onFetch(fetch, nowMs);
    leader.compaction().onFetch(fetch);
    if (loss != null) {
      loss.onLogStart(fetch.replicaId(), fetch.logStartOffset(), nowMs);
    }
    if (fetch.logStartOffset() > leader.log().logStartOffset()
        && (fetch.logStartOffset() != startBefore || fetch.brokerEpoch() != brokerEpochBefore)) {
      context.repairs().onHigherStart(leader, follower.proof());
    }
    isrState.maybeExpand(follower, leader.highWatermark(), leader.epochStartOffset(), end, nowMs);
    maybeHoldFor(follower);
    leader.advanceHighWatermark();
    if (follower.logStartOffset() != startBefore) {
      observers.onLowWatermark(leader);
    }
    leader.checkDrain();
  }

  private void maybeHoldFor(ReplicaProgress follower) {
    if (!follower.isInMaximalIsr()) {
      isrState.maybeHoldFor(
          follower,
          leader.log().logEndOffset(),
          leader.context().clock().monotonicMs(),
          () -> {
            if (!leader.isStopped()) {
              leader.advanceHighWatermark();
            }
          });
    }
  }
}
