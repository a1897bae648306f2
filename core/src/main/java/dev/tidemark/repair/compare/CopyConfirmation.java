package dev.tidemark.repair.compare;

import dev.tidemark.log.manifest.ReplicaManifest.Copied;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.isr.FollowerProof;
import java.util.ArrayDeque;
import java.util.List;

/**
 * Gives copies their vote back once all replicas match on what was copied. Earlier comparisons do
 * not show that, since the source may have changed between them and the copy. Runs once, on the
 * leader's shard, at the pace of a full pass.
 */
final class CopyConfirmation {
  private final FollowerAudit.Owner owner;
  private final PartitionLeader leader;
  private final Runnable onEnded;
  private final List<FollowerProof> followers;
  private final ArrayDeque<FollowerProof> remaining;
  private final long endOffset;

  CopyConfirmation(FollowerAudit.Owner owner, PartitionLeader leader, Runnable onEnded) {
    this.owner = owner;
    this.leader = leader;
    this.onEnded = onEnded;
    this.followers = List.copyOf(leader.followerProofs());
    this.remaining = new ArrayDeque<>(followers);
    this.endOffset =
        followers.stream()
            .mapToLong(one -> one.copied().endOffset())
            .reduce(leader.marks().copied().endOffset(), Math::max);
  }

  /** May end immediately. */
  void compareNext() {
    FollowerProof follower = remaining.poll();
    if (endOffset == 0 || !followers.stream().allMatch(this::isInSync)) {
      onEnded.run();
    } else if (follower == null) {
      confirm();
      onEnded.run();
    } else {
      new Comparison(
              leader,
              follower,
              laneOf(follower),
              owner.shard(),
              0,
              Math.min(endOffset, leader.highWatermark()),
              FollowerAudit.Purpose.FULL.patienceMs,
              outcome -> onCompared(follower, outcome))
          .start();
    }
  }

  private void onCompared(FollowerProof follower, Comparison.Outcome outcome) {
    follower.releaseCompaction();
    if (outcome instanceof Comparison.Match match && match.isComplete()) {
      compareNext();
      return;
    }
    if (outcome instanceof Comparison.Difference) {
      follower.setFullPassDueMs(owner.shard().clock().monotonicMs());
    }
    onEnded.run();
  }

  private void confirm() {
    leader.marks().onAllMatchBelow(endOffset);
    for (FollowerProof follower : followers) {
      if (follower.copied().endOffset() > 0) {
        follower.setCopied(
            Copied.NONE); // if the call is lost, the next digest reports the copy again
        laneOf(follower).call(leader, new PeerCall.ConfirmCopy(endOffset), 0, (own, reply) -> {});
      }
    }
  }

  private boolean isInSync(FollowerProof follower) {
    return leader.isCurrent(follower) && leader.inSyncReplicas().contains(follower.brokerId());
  }

  private PeerLane laneOf(FollowerProof follower) {
    return owner.lane(follower.brokerId(), FollowerAudit.Purpose.FULL);
  }
}
