package dev.tidemark.sim.check;

import java.util.Locale;

/** What must hold of a cluster at any moment, by the names that reports use. */
public enum Invariant {
  /** Below its high watermark, each replica has and serves the batches that were committed. */
  LOG_MATCHING,

  /** An {@code acks=all} response names the offset at which its batch is committed. */
  ACKNOWLEDGED_IS_COMMITTED,

  /** A log starts above a record only if DeleteRecords or retention covers it. */
  RETENTION,

  /** ListOffsets gives the start, the end or the first record of a time. */
  LISTED_OFFSET,

  /** An error that makes a client give up or lose its position has a cause. */
  WRONG_ERROR,

  /** No broker serves a request that an ACL denies. */
  ACCESS_DENIED,

  /** A broker is fenced only if a fault has hit it. */
  NEEDLESS_FENCING,
  /** A leader and each in-sync replica hold all that is committed. */
  LEADER_COMPLETENESS,
  /** So does each replica that may be elected though it is not in sync (ELR). */
  CANDIDATE_COMPLETENESS,
  /**
   * Under quorum commit, up to the slack of ISR and ELR may lack a committed record, but no more.
   */
  QUORUM_COMPLETENESS,
  /** The high watermark moves when all have a record who are in the committed ISR or ELR. */
  HIGH_WATERMARK_COUNTS_ALL,
  /** Within a leader epoch the high watermark never goes back. */
  MONOTONIC_HIGH_WATERMARK,
  /** A follower that asks with an old high watermark hears of the newer one in the next answer. */
  HIGH_WATERMARK_IS_TOLD,
  /** No replica takes more for committed than it has. */
  HIGH_WATERMARK_WITHIN_LOG,
  /** Replicas with equal logs know the same producers, as any of them may lead next. */
  SAME_PRODUCERS,
  /** Leader epochs and partition epochs never go back. */
  MONOTONIC_EPOCHS,
  /** Controller and leader do not keep raising a partition epoch without pause. */
  NO_EPOCH_STORM,
  /** At most one node may answer as the leader of a partition at any moment. */
  ONE_LEADER,
  /** What only a leader may say leaves a node only while its lease holds. */
  ANSWER_UNDER_LEASE,
  /** On a topic that syncs, what a replica takes for committed would survive its loss of power. */
  COMMITTED_IS_SYNCED,
  /**
   * What a follower cuts off stands in its list of lost tails, from the first offset to the last.
   */
  LOST_TAIL_EXACT,
  /** Who is elected was in the ISR or ELR, unless both are empty. */
  CLEAN_ELECTION,
  /** What a node finds after a crash is the beginning of what it had, in whole batches. */
  WHOLE_PREFIX,
  /** Nodes have the same metadata records below what they know to be committed. */
  METADATA_MATCHING,
  /** A voter's disk knows the epoch that it takes part in: it votes once in each. */
  VOTES_STAY,
  /** Metadata that a voter has are synced before it does anything else. */
  METADATA_SYNCED,
  /** No in-sync replica of a compacted topic has a deleted key. */
  LIVE_KEYS,
  /** Brokers find a difference between replicas only where a fault has made one. */
  NO_DIFFERENCE,
  /** A group's committed offset is never lower or gone. */
  COMMITTED_OFFSETS_STAY,
  /** A read includes all that was committed before its bound, and before its stated staleness. */
  READ_FRESHNESS,
  /** A token is verified only if its record is committed, and reported lost only if it is not. */
  TOKEN_VERDICT,
  /** Consumers and replicas lack only records that compaction may remove. */
  NOTHING_SKIPPED,
  /** A read_committed consumer gets no record of an aborted transaction. */
  ABORTED_READ,
  /** Nor of a transaction whose producer has not asked to commit. */
  READ_BEFORE_COMMIT,
  /**
   * A transaction has one outcome in all partitions, and commits only at its producer's request.
   */
  TORN_TRANSACTION,
  /** The records of an acknowledged commit are stored and delivered. */
  LOST_TRANSACTION,
  /** Every transaction ends, also if its producer is gone. */
  HANGING_TRANSACTION,
  /** A producer cannot commit once a successor has its transactional id. */
  ZOMBIE_COMMIT,
  /**
   * Each replica's LSO follows from its batches and its high watermark, and bounds its responses.
   */
  LAST_STABLE_OFFSET,
  /** A replica's index has exactly the aborted transactions, and a response lists them in order. */
  ABORTED_LIST,
  /** Consume-transform-produce commits one output for each input that its group has consumed. */
  EXACTLY_ONCE;

  /** As reports name it: lower case, with dashes. */
  public String word() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
