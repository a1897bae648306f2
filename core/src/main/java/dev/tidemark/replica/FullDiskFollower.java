package dev.tidemark.replica;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.epoch.EpochEnd;
import java.io.IOException;

/**
 * Frees the disk of a follower that is too full to fetch, by what its leader has deleted. Stateless
 * and created on demand. See docs/internals/decisions/0045-only-a-leader-deletes.md.
 */
record FullDiskFollower(PartitionFollower follower, FollowerTruncation truncation) {

  void onLeaderLogStart(PolledLeader leader) throws IOException {
    long leaderStartOffset = leader.logStartOffset();
    EpochEnd epochEnd = leader.epochEnd();
    PartitionLog log = follower.log();
    if (epochEnd.isUndefined() && log.epochs().latestEpoch() >= 0) {
      return; // an unknown epoch says nothing about what the leader has
    }
    long commonEnd =
        epochEnd.isUndefined() ? log.logEndOffset() : Divergence.truncationOffset(log, epochEnd);
    long highWatermark = follower.highWatermark();
    follower.advanceLogStart(Math.min(leaderStartOffset, commonEnd));
    ReplicaRetention.deleteBelowStart(follower, highWatermark);
    if (commonEnd < highWatermark
        || (leaderStartOffset < commonEnd && !leader.mayRestart())
        || log.logStartOffset() == log.logEndOffset()
        || !isMostlyDeleted(
            Math.max(log.logStartOffset(), Math.min(leaderStartOffset, commonEnd)), commonEnd)) {
      return;
    }
    // The rest of the segment keeps it, and the leader may be unable to delete more until this
    // replica is back in the ISR.
    ReplicaRepairs repairs = follower.context().repairs();
    if (repairs.isElectable(log.id())) {
      if (log.failure() == null) { // a failed log withdraws by itself
        repairs.withdraw(log.id(), follower.leaderEpoch());
      }
    } else if (commonEnd < log.logEndOffset() || !follower.hasFetchedInEpoch()) {
      follower.afterSourceCheck(() -> truncation.listTailAndStartAt(commonEnd, leaderStartOffset));
    }
  }

  /** Whether emptying the log frees more than must be fetched again. */
  private boolean isMostlyDeleted(long deletedEnd, long commonEnd) throws IOException {
    PartitionLog log = follower.log();
    long deletedBytes =
        log.sizeInBytes() - log.lookups().bytesBetween(deletedEnd, log.logEndOffset());
    return deletedBytes > log.lookups().bytesBetween(deletedEnd, Math.max(deletedEnd, commonEnd));
  }
}
