package dev.tidemark.replica;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.replica.isr.FollowerFetch;

/**
 * The rules for an old source that has compacted its log in favor of records which the promoted
 * topic lacks. Its leader keeps those as a lost tail, empties the log and copies it again.
 */
public final class ReversedLog {
  private ReversedLog() {}

  /** Whether the log is a mirror's, and has nothing from after the promotion of its source. */
  public static boolean endsBeforePromotion(PartitionReplica replica) {
    return replica.link().isMirror()
        && Math.max(0, replica.log().epochs().latestEpoch()) < replica.link().firstEpoch();
  }

  /** Whether the leader may still be copying records that its followers have. */
  public static boolean mayBeRefilling(PartitionLeader leader) {
    return endsBeforePromotion(leader)
        && leader.log().config().compact()
        && leader.caughtUpEpoch() < 0;
  }

  /**
   * A crash while the log is emptied leaves a prefix. Only its compaction mark shows that it lacks
   * values.
   */
  static boolean needsLostMark(PartitionLeader leader) {
    PartitionLog log = leader.log();
    return endsBeforePromotion(leader) && log.logStartOffset() < log.logEndOffset();
  }

  /** A follower that truncated to a refilling leader's end would list common records as lost. */
  static boolean mustWait(PartitionLeader leader, FollowerFetch fetch) {
    return fetch.fetchOffset() > leader.log().logEndOffset()
        && mayBeRefilling(leader)
        && !leader.mayBeElected(fetch.replicaId());
  }
}
