package dev.tidemark.sim.check;

import java.util.Locale;

/** The invariants of a cluster, under the names that reports use. */
public enum Invariant {
  /** Below its high watermark, each replica has and serves the batches that were committed. */
  LOG_MATCHING,

  /** Each in-sync replica starts each leader epoch where its first committed batch is. */
  EPOCH_STARTS,
  /** A replica has no record that its manifest says was compacted away or purged. */
  COMPACTION_MARK,
  /** A replica whose topic is no longer compacted ends no pass. */
  COMPACTION_POLICY,
  /** Once the faults have ended, retention and compaction do what is due. */
  REMOVAL_OVERDUE,

  /** An {@code acks=all} response names the offset at which its batch is committed. */
  ACKNOWLEDGED_IS_COMMITTED,

  /**
   * The log start offset moves past a record only if DeleteRecords or retention allows deleting it.
   */
  RETENTION,

  /** ListOffsets returns the log's start, its end, or the first record at or after a timestamp. */
  LISTED_OFFSET,

  /** A client gets a fatal error, or loses its position, only for a valid reason. */
  WRONG_ERROR,

  /** An application's consumer gets no batch without records. */
  NO_EMPTY_BATCH,

  /** No broker serves a request that an ACL denies. */
  ACCESS_DENIED,

  /** A broker is fenced only if a fault has hit it. */
  NEEDLESS_FENCING,
  /** The leader and each in-sync replica have all committed records. */
  LEADER_COMPLETENESS,
  /** Each eligible leader replica (ELR) has all committed records. */
  CANDIDATE_COMPLETENESS,
  /**
   * Under quorum commit, the number of ISR and ELR members that lack a committed record is at most
   * the slack.
   */
  QUORUM_COMPLETENESS,
  /**
   * The high watermark passes a record only once all members of the committed ISR and ELR have it.
   */
  HIGH_WATERMARK_COUNTS_ALL,
  /** Within a leader epoch, the high watermark never decreases. */
  MONOTONIC_HIGH_WATERMARK,
  /** A follower that fetches with an old high watermark gets the newer one in the next response. */
  HIGH_WATERMARK_IS_TOLD,
  /** No replica's high watermark is above its LEO. */
  HIGH_WATERMARK_WITHIN_LOG,
  /** Replicas with equal logs have the same producer state, since any of them may lead next. */
  SAME_PRODUCERS,
  /** No producer id goes to two producers, and a double holds each exactly. */
  UNIQUE_PRODUCER_IDS,
  /** Leader epochs and partition epochs never decrease. */
  MONOTONIC_EPOCHS,
  /** The controller and the leader do not bump a partition epoch in a tight loop. */
  NO_EPOCH_STORM,
  /** At most one node may respond as the leader of a partition at any moment. */
  ONE_LEADER,
  /**
   * A response that only a leader may give is sent under the lease, or else no successor had
   * started when its request was sent. A strict lease allows only the former.
   */
  ANSWER_UNDER_LEASE,
  /**
   * On a topic that syncs, a replica's records below its high watermark would survive a power loss.
   */
  COMMITTED_IS_SYNCED,
  /** A follower's list of lost tails has exactly the offsets that it truncated. */
  LOST_TAIL_EXACT,
  /**
   * A new leader was in the ISR or ELR, unless those are empty or, under quorum commit, have shrunk
   * to the slack.
   */
  CLEAN_ELECTION,
  /** After a crash, a node recovers a prefix of its log, in whole batches. */
  WHOLE_PREFIX,
  /** All nodes have the same metadata records below their high watermarks. */
  METADATA_MATCHING,
  /** A voter persists its epoch, so that it votes only once in each. */
  VOTES_STAY,
  /** A voter syncs metadata records before it does anything else. */
  METADATA_SYNCED,
  /** No in-sync replica of a compacted topic has a deleted key. */
  LIVE_KEYS,
  /** Brokers find a difference between replicas only where a fault has caused one. */
  NO_DIFFERENCE,
  /** A copy regains its vote once all replicas are in sync and have been compared in full. */
  COPY_CONFIRMED,
  /** A group's committed offset never decreases or disappears. */
  COMMITTED_OFFSETS_STAY,
  /**
   * A read includes every record that is older than the requested staleness bound, or than the
   * staleness that the response states.
   */
  READ_FRESHNESS,
  /** A token is verified only if its record is committed, and reported lost only if it is not. */
  TOKEN_VERDICT,
  /**
   * The only records that a consumer or a replica may lack are those that compaction may remove.
   */
  NOTHING_SKIPPED,
  /** A read_committed consumer gets no record of an aborted transaction. */
  ABORTED_READ,
  /** A read_committed consumer gets no record before its producer has requested the commit. */
  READ_BEFORE_COMMIT,
  /**
   * A transaction has one outcome in all partitions, and commits only at its producer's request.
   */
  TORN_TRANSACTION,
  /** The records of an acknowledged commit are stored and delivered. */
  LOST_TRANSACTION,
  /** Every transaction ends, even if its producer is gone. */
  HANGING_TRANSACTION,
  /** A producer cannot commit once a newer producer has taken over its transactional id. */
  ZOMBIE_COMMIT,
  /**
   * Each replica's LSO matches its batches and its high watermark, and its read_committed responses
   * do not go beyond it.
   */
  LAST_STABLE_OFFSET,
  /** A replica's index has exactly the aborted transactions, and a response lists them in order. */
  ABORTED_LIST,
  /** Consume-transform-produce commits one output for each input that its group has consumed. */
  EXACTLY_ONCE,
  /**
   * Within a leader epoch, no record goes to a second member while the first one's lock is live.
   */
  ONE_HOLDER,
  /** A record whose accept or reject has succeeded is not delivered again. */
  ACCEPTED_STAYS,
  /** Each record is accepted, in the dead-letter queue, or deleted; dead letters have a cause. */
  SHARE_COMPLETE,
  /**
   * A share group gets only committed records, and under read_committed no aborted or open ones.
   */
  SHARE_COMMITTED_ONLY,
  /** A stored start offset never falls, and delivery counts rise within a leader epoch. */
  SHARE_MONOTONIC,
  /** A task of a Streams group moves only after its member has given it up or has expired. */
  ONE_ACTIVE_TASK,
  /** A backup's cut is a state that the cluster was in, and splits no transaction. */
  ONE_INSTANT,
  /** A mirror commits only what its source has committed. */
  MIRROR_PREFIX,
  /** A mirror's leader epoch is above that of every batch in its log. */
  EPOCH_ABOVE,
  /** Group offsets are copied only once the mirrors have all that the source had committed. */
  OFFSETS_BEHIND_DATA,
  /** A planned promotion loses no acknowledged record. */
  ONE_WRITER,
  /** A forced promotion loses nothing older than the lag, and the old source lists what it lost. */
  LOSS_ACCOUNTED,
  /** A promoted log has no open transaction and no producer of its source. */
  CLEAN_PRODUCERS,
  /**
   * A partition, group or transaction whose own replicas stay healthy and connected serves within a
   * second.
   */
  BYSTANDER_SERVED;

  /** The name used in reports: lower case, with dashes. */
  public String word() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
