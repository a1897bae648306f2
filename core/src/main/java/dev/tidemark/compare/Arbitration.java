package dev.tidemark.compare;

import dev.tidemark.env.Shard;
import dev.tidemark.replica.FollowerProof;
import dev.tidemark.replica.PartitionLeader;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntFunction;

/**
 * Resolves a difference between a leader and a follower by comparing both with the other replicas.
 * A side needs more than half of all replicas to win; replicas that are down or behind support
 * neither side. Runs once, on the leader's shard.
 */
final class Arbitration {
  enum Loser {
    FOLLOWER,
    LEADER,
    UNDECIDED
  }

  /** The loser, and the followers that match each side. */
  record Verdict(Loser loser, List<FollowerProof> withLeader, List<FollowerProof> withFollower) {}

  private final PartitionLeader leader;
  private final Comparison.Difference difference;
  private final IntFunction<PeerLane> lanes;
  private final Shard shard;
  private final Consumer<Verdict> callback;
  private final ArrayDeque<FollowerProof> remainingVoters;
  private final int replicas;
  private final List<FollowerProof> withLeader = new ArrayList<>();
  private final List<FollowerProof> withFollower = new ArrayList<>();

  Arbitration(
      PartitionLeader leader,
      FollowerProof follower,
      Comparison.Difference difference,
      IntFunction<PeerLane> lanes,
      Shard shard,
      Consumer<Verdict> callback) {
    this.leader = leader;
    this.difference = difference;
    this.lanes = lanes;
    this.shard = shard;
    this.callback = callback;
    this.remainingVoters = new ArrayDeque<>(leader.followerProofs());
    this.replicas = remainingVoters.size() + 1;
    remainingVoters.remove(follower);
    withFollower.add(follower);
  }

  /** May call back immediately. */
  void checkNextVoter() {
    FollowerProof voter = remainingVoters.poll();
    if (voter == null) {
      callback.accept(new Verdict(loser(), withLeader, withFollower));
    } else if (!voter.isComparable()
        || leader.followerEndOffset(voter.brokerId()) < difference.query().endOffset()) {
      checkNextVoter();
    } else {
      compareWithLeader(voter);
    }
  }

  /**
   * The follower would discard everything above the difference, so the voter must match the leader
   * on that whole range.
   */
  private void compareWithLeader(FollowerProof voter) {
    new Comparison(
            leader,
            voter,
            lanes.apply(voter.brokerId()),
            shard,
            difference.offset(),
            leader.followerEndOffset(voter.brokerId()),
            outcome -> {
              if (outcome instanceof Comparison.Difference) {
                compareWithFollower(voter);
                return;
              }
              if (outcome instanceof Comparison.Match match
                  && match.startOffset() <= difference.query().startOffset()) {
                withLeader.add(voter);
              }
              checkNextVoter();
            })
        .start();
  }

  private void compareWithFollower(FollowerProof voter) {
    lanes
        .apply(voter.brokerId())
        .call(
            leader,
            new PeerCall.Digest(difference.query()),
            leader.log().sizeInBytes(),
            (own, reply) -> {
              if (reply.digest().sums().equals(difference.reply().digest().sums())) {
                withFollower.add(voter);
              }
              checkNextVoter();
            });
  }

  /**
   * The side that a majority contradicts. A log that contradicts itself never wins against a
   * consistent one, even with a majority, since the same file may be missing on several brokers.
   */
  private Loser loser() {
    boolean isLeaderWrong = difference.own().isInconsistent();
    boolean isFollowerWrong = difference.reply().digest().isInconsistent();
    if (2 * (withLeader.size() + 1) > replicas && (isFollowerWrong || !isLeaderWrong)) {
      return Loser.FOLLOWER;
    }
    return 2 * withFollower.size() > replicas && (isLeaderWrong || !isFollowerWrong)
        ? Loser.LEADER
        : Loser.UNDECIDED;
  }
}
