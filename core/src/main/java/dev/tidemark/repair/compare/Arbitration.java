package dev.tidemark.repair.compare;

import dev.tidemark.env.Shard;
import dev.tidemark.log.DigestQuery;
import dev.tidemark.log.RangeDigest;
import dev.tidemark.log.RangeDigest.Status;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.isr.FollowerProof;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.Stream;

/**
 * Resolves a difference between a leader and a follower by comparing both with the other replicas.
 * A side needs more than half of the {@link Tally} to win, unless the other contradicts itself;
 * replicas that are down or behind support neither side. Runs once, on the leader's shard.
 */
final class Arbitration {
  enum Loser {
    FOLLOWER,
    LEADER,
    UNDECIDED
  }

  /**
   * The loser, and the followers that match each side.
   *
   * @param hasAllVotes whether every replica has answered, even if it matches neither side
   */
  record Verdict(
      Loser loser,
      List<FollowerProof> withLeader,
      List<FollowerProof> withFollower,
      Tally tally,
      boolean hasAllVotes) {}

  private final PartitionLeader leader;
  private final FollowerProof follower;
  private final Comparison.Difference difference;
  private final IntFunction<PeerLane> lanes;
  private final Shard shard;
  private final Consumer<Verdict> callback;
  private final ArrayDeque<FollowerProof> remainingVoters;
  private final int replicas;
  private final List<FollowerProof> withLeader = new ArrayList<>();
  private final List<FollowerProof> withFollower = new ArrayList<>();
  private int withNeither;

  Arbitration(
      PartitionLeader leader,
      FollowerProof follower,
      Comparison.Difference difference,
      IntFunction<PeerLane> lanes,
      Shard shard,
      Consumer<Verdict> callback) {
    this.leader = leader;
    this.follower = follower;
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
      int votes = 1 + withLeader.size() + withFollower.size() + withNeither;
      Tally tally = tally();
      callback.accept(
          new Verdict(loser(tally), withLeader, withFollower, tally, votes == replicas));
    } else if (!voter.isComparable()
        || (difference.query().kind() == DigestQuery.Kind.RECORDS
            && !lanes.apply(voter.brokerId()).comparesRecords())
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
            FollowerAudit.Purpose.RECENT.patienceMs,
            outcome -> {
              voter.releaseCompaction();
              if (!(outcome instanceof Comparison.Match match) || !match.isComplete()) {
                // Also after a failure: a busy cleaner can keep a difference from being narrowed.
                compareWithFollower(voter);
                return;
              }
              if (match.startOffset() <= difference.query().startOffset()) {
                withLeader.add(voter);
              }
              checkNextVoter();
            })
        .start();
  }

  private void compareWithFollower(FollowerProof voter) {
    digest(
        voter,
        difference.query(),
        (own, reply) -> {
          if (reply.hasArrived() && reply.digest().status() == Status.UNAVAILABLE) {
            compareAtAnotherHorizon(voter);
          } else {
            countVote(voter, reply.digest(), difference.reply().digest());
          }
        });
  }

  /**
   * The voter has not reached the query's horizon. The difference may depend on the horizon, so the
   * leader and the follower are asked again too.
   */
  private void compareAtAnotherHorizon(FollowerProof voter) {
    DigestQuery original = difference.query();
    boolean isOfRecords = original.kind() == DigestQuery.Kind.RECORDS;
    long horizon = Math.min(original.horizon(), leader.followerEndOffset(voter.brokerId()));
    DigestQuery query = original.withHorizon(Math.max(original.endOffset(), horizon));
    digest(
        voter,
        query,
        (own, voterReply) -> {
          RangeDigest vote = voterReply.digest();
          if (own.status() != Status.OK
              || vote.status() != Status.OK
              || agree(vote, own)
              || (!isOfRecords && (vote.isCompacted() || own.isCompacted()))) {
            checkNextVoter();
          } else {
            digest(follower, query, (_, reply) -> countVote(voter, vote, reply.digest()));
          }
        });
  }

  private void countVote(FollowerProof voter, RangeDigest vote, RangeDigest ofFollower) {
    if (agree(vote, ofFollower)) {
      withFollower.add(voter);
    } else if (vote.status() == Status.OK) {
      withNeither++;
    }
    checkNextVoter();
  }

  private static boolean agree(RangeDigest one, RangeDigest other) {
    return one.status() == Status.OK && one.sums().equals(other.sums());
  }

  private void digest(FollowerProof replica, DigestQuery query, PeerLane.Callback onDigests) {
    lanes
        .apply(replica.brokerId())
        .call(
            leader,
            new PeerCall.Digest(query),
            leader.log().sizeInBytes(),
            (own, reply) -> {
              if (reply.hasArrived()) {
                replica.setCopied(reply.copied());
              }
              onDigests.onReply(own, reply);
            });
  }

  private Tally tally() {
    if (difference.reply().digest().isInconsistent()) {
      // The evidence is against the follower, so the others need not be independent.
      return new Tally(withLeader.size() + 1, withFollower.size(), replicas);
    }
    Tally.Replica own = new Tally.Replica(leader.brokerId(), leader.marks().copied());
    return Tally.of(
        Stream.concat(Stream.of(own), replicasOf(withLeader)).toList(),
        replicasOf(withFollower).toList(),
        difference.offset(),
        replicas);
  }

  private static Stream<Tally.Replica> replicasOf(List<FollowerProof> side) {
    return side.stream().map(one -> new Tally.Replica(one.brokerId(), one.copied()));
  }

  /**
   * The side that a majority contradicts. A log that contradicts itself loses against a consistent
   * one, even with a majority, since the same file may be missing on several brokers. Such a
   * follower withdraws in any case, but only a majority makes it truncate.
   */
  private Loser loser(Tally tally) {
    boolean isLeaderWrong = difference.own().isInconsistent();
    boolean isFollowerWrong = difference.reply().digest().isInconsistent();
    if (isLeaderWrong && !isFollowerWrong) {
      return Loser.LEADER;
    }
    if (tally.isMajority(tally.forLeader())) {
      return Loser.FOLLOWER;
    }
    return tally.isMajority(tally.forFollower()) && (isLeaderWrong || !isFollowerWrong)
        ? Loser.LEADER
        : Loser.UNDECIDED;
  }
}
