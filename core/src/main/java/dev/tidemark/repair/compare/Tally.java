package dev.tidemark.repair.compare;

import dev.tidemark.log.manifest.ReplicaManifest.Copied;
import java.util.List;

/**
 * The votes on one difference. A copy repeats its source, so against an original the copies of a
 * side add no vote to it, and count as one if it has no original. Against other copies they all
 * count, or replacing every replica would leave nobody to vote.
 *
 * @param voters the assigned replicas, without the copies that do not count
 */
record Tally(int forLeader, int forFollower, int voters) {
  record Replica(int brokerId, Copied copied) {}

  /**
   * If there is otherwise no majority, a copy also votes against its own source, which it does not
   * repeat.
   */
  static Tally of(List<Replica> leader, List<Replica> follower, long offset, int assigned) {
    Tally strict =
        count(Side.of(leader, offset, List.of()), Side.of(follower, offset, List.of()), assigned);
    return strict.isMajority(Math.max(strict.forLeader, strict.forFollower))
        ? strict
        : count(Side.of(leader, offset, follower), Side.of(follower, offset, leader), assigned);
  }

  private record Side(int replicas, int copies) {
    static Side of(List<Replica> members, long offset, List<Replica> exemptSources) {
      long copies =
          members.stream()
              .map(Replica::copied)
              .filter(copy -> offset < copy.endOffset())
              .filter(
                  copy -> exemptSources.stream().noneMatch(one -> one.brokerId == copy.sourceId()))
              .count();
      return new Side(members.size(), (int) copies);
    }

    int votesAgainst(Side other) {
      return other.copies == other.replicas ? replicas : Math.max(1, replicas - copies);
    }
  }

  private static Tally count(Side leader, Side follower, int assigned) {
    int forLeader = leader.votesAgainst(follower);
    int forFollower = follower.votesAgainst(leader);
    int others = assigned - leader.replicas - follower.replicas;
    return new Tally(forLeader, forFollower, forLeader + forFollower + others);
  }

  boolean isMajority(long votes) {
    return 2 * votes > voters;
  }
}
