package dev.tidemark.env;

/**
 * Counters that show whether a simulation has reached rare branches; it proves nothing about a
 * branch that it never reached. A hit costs one increment, and production ignores the counts. The
 * counts are exact only if one thread runs everything, as in the simulator.
 */
public enum Probe {
  /** Recovery truncates a partly written or unsynced tail. */
  RECOVERY_CUTS_A_TAIL,
  /**
   * Recovery rebuilds the leader epochs from the batches, because the epoch file does not match
   * them.
   */
  RECOVERY_REBUILDS_EPOCHS,
  /** A shard gets the cleaner's permit while another shard has it too. */
  CLEANERS_OVERLAP,
  /** A shard other than shard 0 responds to a Metadata request. */
  METADATA_SERVED_ON_OWN_SHARD,
  /** Healing starts a reassignment. */
  HEALING_MOVES_REPLICAS,
  /** A journal entry is written into its segment again. */
  JOURNAL_REPLAYED,
  /** A replay skips journal entries, because their segment has rolled or was truncated. */
  JOURNAL_ENTRY_OUTDATED,
  /** A log is flushed because the journal has no free space. */
  JOURNAL_FULL,
  /** The journal cannot be created or written. */
  JOURNAL_FAILS,
  /** The journal gives disk space back. */
  JOURNAL_SHRINKS,
  /** One sync of the volume does the work of several flushes. */
  FLUSHES_SHARE_A_SYNC,
  /** A follower that copies a backlog pauses until its disk has caught up. */
  CATCH_UP_AWAITS_DISK,
  /** A log is flushed before it has grown by a write-back step, because transactions commit. */
  TXN_SMALL_WRITE_BACK_STEP,
  /** The shard completes a roll, because it cannot wait for the background. */
  ROLL_FINISHED_ON_SHARD,
  /** A truncation removes whole segments. */
  TRUNCATION_DROPS_A_SEGMENT,
  /** A truncation removes epochs but no records. */
  TRUNCATION_OF_EPOCHS_ALONE,
  /** A truncation uses producer state that a background thread has replayed. */
  PRODUCERS_REPLAYED_IN_BACKGROUND,
  /** A read waits for data outside the page cache. */
  COLD_READ,
  /** A log is truncated fully and restarts at another offset. */
  LOG_BEGINS_ANEW,
  /**
   * A follower copies the leader's log again because it has missed tombstones or transaction
   * markers.
   */
  FOLLOWER_MISSED_PURGE,
  /** A mirror requests a leader epoch above its source's. */
  MIRROR_RAISES_EPOCH,
  /** A mirror removes records that its source has lost. */
  MIRROR_TRUNCATES,
  /** A mirror starts again at its source's log start offset. */
  MIRROR_RESTARTS,
  /** Compaction has made two logs differ, so their live records are compared. */
  LIVE_RECORDS_COMPARED,
  /** A comparison finds that two replicas differ. */
  REPLICA_DIFFERS,
  /** A replica that was damaged or missing at startup is copied from its leader again. */
  DAMAGED_REPLICA_BEGINS_ANEW,
  /** A damaged or missing segment is replaced with the leader's batches. */
  SEGMENT_REPLACED,
  /** An idempotent producer's batch is a duplicate and is not appended. */
  DUPLICATE_BATCH,

  /** A Fetch response reports that the follower's log diverges from the leader's. */
  FETCH_DIVERGES,
  /** A Fetch request has a stale broker epoch. */
  FETCH_OF_EARLIER_RUN,
  /** A Fetch request's offset is outside the leader's log. */
  FETCH_OUT_OF_RANGE,
  /** A follower truncates its log. */
  FOLLOWER_TRUNCATES,
  /** A follower truncates below its high watermark. */
  FOLLOWER_TRUNCATES_BELOW_HIGH_WATERMARK,
  /** A follower ignores an outdated Fetch response. */
  OUTDATED_FETCH_ANSWER,
  /** A leader sends records before the follower has confirmed the previous ones. */
  FETCH_READS_AHEAD,
  /** A follower has dropped a response, so its leader returns to the requested offset. */
  READ_AHEAD_REWOUND,
  /** A follower leaves part of a Fetch response for a later event. */
  FETCH_RESPONSE_IN_STEPS,
  /** An acks=all write is rejected because the partition is under min ISR. */
  TOO_FEW_IN_SYNC,
  /** A write that waits for replication fails because the ISR has shrunk below min ISR. */
  TOO_FEW_IN_SYNC_AFTER_APPEND,
  /** A new leader cannot report the latest offset yet. */
  END_NOT_KNOWN_YET,

  /** A leader proposes to remove followers from the ISR. */
  ISR_SHRINKS,
  /** A leader proposes to add a follower to the ISR. */
  ISR_GROWS,
  /** The controller definitively rejects a proposed ISR. */
  ISR_REFUSED,
  /** The outcome of an ISR proposal is unknown. */
  ISR_UNKNOWN,
  /** A proposed ISR waits for newer metadata. */
  ISR_AWAITS_METADATA,
  /** The controller receives a proposal for the ISR that is already committed. */
  ISR_ASKED_AGAIN,

  /** A broker is fenced because its heartbeats have stopped. */
  FENCED_BY_SILENCE,
  /** A broker is fenced because no process is listening at its address. */
  FENCED_BY_PROOF,
  /** A broker registers after an unclean shutdown, and may have lost its last records. */
  UNCLEAN_STOP,
  /** A broker in controlled shutdown has no leaderships left and may stop. */
  CONTROLLED_STOP,
  /** An eligible replica outside the ISR is elected. */
  ELECTED_FROM_ELIGIBLE,
  /** With ISR and ELR empty, the replica with the best log is elected. */
  ELECTED_BY_LOG_COMPARISON,
  /**
   * A replica whose log was shorter than expected when opened stays offline until it has left the
   * ISR and the ELR.
   */
  INCOMPLETE_REPLICA_HELD_BACK,
  /** A partition stays leaderless until the old leader has certainly stopped. */
  OLD_LEADER_AWAITED,
  /** The active controller resigns. */
  CONTROLLER_RESIGNS,
  /** A controller decision fails because the controller was deposed. */
  DECISION_DROPPED,

  /** A request arrives while the leader's lease is expired. */
  LEASE_LAPSED,
  /** A leader without a lease served a request after a replica round. */
  PROVEN_BY_REPLICAS,
  /** A broker that proves no leadership closes a connection, so that its client asks another. */
  CLIENT_SENT_ELSEWHERE,
  /** A fetcher replaces a silent connection, because its broker or the leader was unfenced. */
  STALLED_FETCHER_RECONNECTS,
  /** A request waited for the lease, which was renewed in time. */
  LEASE_RENEWED_IN_TIME,
  /** A response is withheld because the lease expired before it was sent. */
  ANSWER_WITHOUT_LEASE,

  /** A node's metadata log is truncated. */
  QUORUM_TRUNCATES,
  /** A stall of a node raises the quorum's fetch timeout. */
  QUORUM_NODE_STALLS,
  /** A coordinator has appended a new epoch for a transactional id. */
  TXN_INIT_APPENDED,
  /** A share partition repeats a call to its share coordinator. */
  SHARE_STATE_RETRIED,
  /** A share group's next records have been deleted. */
  SHARE_RECORDS_DELETED,
  /** A share group's state is cut back because its partition has lost committed records. */
  SHARE_STATE_TRUNCATED,
  /** A record is offered again after its delivery limit. */
  SHARE_FAILED_RECORD_OFFERED,
  /** A share partition folds the finished records behind one that keeps failing. */
  SHARE_WINDOW_FOLDED,
  /** The dead letter of a rejected record waits until its queue is repaired. */
  SHARE_LETTER_SET_ASIDE,
  /** A coordinator has appended a transaction's new partitions. */
  TXN_PARTITIONS_APPENDED,
  /** A coordinator has appended the decision to commit or abort. */
  TXN_DECISION_APPENDED,
  /** The commit or abort decision is replicated, and the transaction's markers are sent. */
  TXN_DECISION_COMMITTED,
  /** A leader has appended a marker. */
  TXN_MARKER_APPENDED,
  /** A marker failed, and is sent again. */
  TXN_MARKER_RETRIED,
  /** All markers are replicated, and the coordinator has appended the transaction's completion. */
  TXN_COMPLETED,
  /** A new coordinator finds a decided transaction that is not complete. */
  TXN_DECISION_INHERITED,
  /** A transaction has exceeded its timeout. */
  TXN_TIMES_OUT,
  /** InitProducerId aborts an open transaction. */
  TXN_ABORTED_BY_INIT,
  /**
   * A leader receives the coordinator's verification result for a transaction's first write to the
   * partition.
   */
  TXN_VERIFIED,
  /** A marker was appended between a verification and the verified append. */
  TXN_VERIFICATION_OUTDATED,
  /** A WriteTxnMarkers request arrives after a later one from the same sender. */
  TXN_MARKER_OVERTAKEN,
  /** A coordinator's retry finds the write of its marker, and appends nothing. */
  TXN_MARKER_AWAITED_AGAIN,
  /** A version 2 marker arrives after its producer has started the next transaction. */
  TXN_MARKER_TOO_LATE,
  /** A leader's upload has become the head of its partition's history. */
  TIER_OBJECT_COMMITTED,
  /** A tiered leader removes local records. */
  TIER_LOCAL_START_RAISED,
  /** Total retention gives up an object. */
  TIER_OBJECT_EXPIRED,
  /** Total retention gives up a whole history, without a request to the bucket. */
  TIER_EXPIRED_WITHOUT_BUCKET,
  /** A leader has deleted the objects below its mark's start. */
  TIER_SWEPT,
  /** The objects of a deleted topic are gone. */
  TIER_TOPIC_SWEPT,
  /** A new leader's log does not continue the history in the bucket. */
  TIER_LEADER_RESTARTS,
  /** A broker finds that its cluster does not own the bucket. */
  TIER_BUCKET_UNCLAIMED,
  /** A leader has compared an outdated mark with the bucket. */
  TIER_MARK_ADOPTED;

  @SuppressWarnings("ImmutableEnumChecker") // the count is mutable by design
  private long count;

  /** Whether only runs with transactions can reach this probe. */
  public boolean isTransactional() {
    return name().startsWith("TXN_");
  }

  /** Whether only clusters with a bucket can reach this probe. */
  public boolean isOfTiering() {
    return name().startsWith("TIER_");
  }

  /** Records that the branch was reached. */
  public void reached() {
    count++;
  }

  /** The number of hits since {@link #resetAll}. */
  public long count() {
    return count;
  }

  /** Resets all counts to 0. */
  public static void resetAll() {
    for (Probe probe : values()) {
      probe.count = 0;
    }
  }
}
