package dev.tidemark.env;

/**
 * Rare branches that a simulator has to come through before it proves anything about them. Counting
 * costs one addition; nobody looks at it in production. Counts are exact where one thread runs all,
 * as in a simulator, and for no other use.
 */
public enum Probe {
  /** A recovery cuts what was written by half or never synced. */
  RECOVERY_CUTS_A_TAIL,
  /** A recovery takes leader epochs from the batches, as the file does not fit them. */
  RECOVERY_REBUILDS_EPOCHS,
  /** A truncation removes whole segments. */
  TRUNCATION_DROPS_A_SEGMENT,
  /** A truncation finds no record to cut, but epochs. */
  TRUNCATION_OF_EPOCHS_ALONE,
  /** A truncation takes the producer state that a background thread has replayed. */
  PRODUCERS_REPLAYED_IN_BACKGROUND,
  /** A read waits for data outside the page cache. */
  COLD_READ,
  /** A log begins anew at another offset. */
  LOG_BEGINS_ANEW,
  /** A follower is copied again because it has missed tombstones or transaction markers. */
  FOLLOWER_MISSED_PURGE,
  /** Compaction has made two logs differ, so their live records are compared. */
  LIVE_RECORDS_COMPARED,
  /** A comparison finds that two replicas differ. */
  REPLICA_DIFFERS,
  /** A replica that a start found damaged or missing is copied from its leader again. */
  DAMAGED_REPLICA_BEGINS_ANEW,
  /** A batch of an idempotent producer comes again and is not appended. */
  DUPLICATE_BATCH,

  /** A fetch tells that the follower's log parts from the leader's. */
  FETCH_DIVERGES,
  /** A fetch comes from an earlier run of its broker. */
  FETCH_OF_EARLIER_RUN,
  /** A fetch asks for offsets that the leader has not. */
  FETCH_OUT_OF_RANGE,
  /** A follower cuts its log. */
  FOLLOWER_TRUNCATES,
  /** A follower cuts below what it knew to be committed. */
  FOLLOWER_TRUNCATES_BELOW_HIGH_WATERMARK,
  /** An answer to a question that does not count any more. */
  OUTDATED_FETCH_ANSWER,
  /** acks=all is refused for want of replicas in sync. */
  TOO_FEW_IN_SYNC,
  /** A produce that waits for replicas is given up, as too few are left in sync. */
  TOO_FEW_IN_SYNC_AFTER_APPEND,
  /** The end of a partition is not told yet by its new leader. */
  END_NOT_KNOWN_YET,

  /** A leader proposes to take followers out of the ISR. */
  ISR_SHRINKS,
  /** A leader proposes to take a follower into the ISR. */
  ISR_GROWS,
  /** The controller refuses an ISR for good. */
  ISR_REFUSED,
  /** Nobody knows what became of a proposed ISR. */
  ISR_UNKNOWN,
  /** A proposed ISR waits for newer metadata. */
  ISR_AWAITS_METADATA,
  /** The controller is asked for an ISR that is there already. */
  ISR_ASKED_AGAIN,

  /** A broker is fenced because nothing is heard of it. */
  FENCED_BY_SILENCE,
  /** A broker is fenced because no process serves there. */
  FENCED_BY_PROOF,
  /** A broker comes back that may have lost its last records. */
  UNCLEAN_STOP,
  /** A broker leads nothing any more and may stop. */
  CONTROLLED_STOP,
  /** An eligible replica outside the ISR is elected. */
  ELECTED_FROM_ELIGIBLE,
  /** With nobody in sync or eligible, the replica with the best log is elected. */
  ELECTED_BY_LOG_COMPARISON,
  /** A log that opened too short stays offline until it has left ISR and ELR. */
  INCOMPLETE_REPLICA_HELD_BACK,
  /** A partition has no leader until the old one has surely stopped. */
  OLD_LEADER_AWAITED,
  /** A node stops to be the active controller. */
  CONTROLLER_RESIGNS,
  /** A decision of the controller fails, as it is deposed. */
  DECISION_DROPPED,

  /** A request comes while the leader's lease is not held. */
  LEASE_LAPSED,
  /** A request waited for the lease, and it was renewed. */
  LEASE_RENEWED_IN_TIME,
  /** An answer is held back, as the lease ended before it could leave. */
  ANSWER_WITHOUT_LEASE,

  /** The metadata log of a node is cut. */
  QUORUM_TRUNCATES,
  /** A coordinator has appended a new epoch for a transactional id. */
  TXN_INIT_APPENDED,
  /** A coordinator has appended a transaction's new partitions. */
  TXN_PARTITIONS_APPENDED,
  /** A coordinator has appended the decision to commit or abort. */
  TXN_DECISION_APPENDED,
  /** The decision is replicated, and its markers are sent. */
  TXN_DECISION_COMMITTED,
  /** A leader has appended a marker. */
  TXN_MARKER_APPENDED,
  /** A marker failed, and is sent again. */
  TXN_MARKER_RETRIED,
  /** All markers are replicated, and the coordinator has appended that. */
  TXN_COMPLETED,
  /** A new coordinator finds a decided transaction that is not complete. */
  TXN_DECISION_INHERITED,
  /** A transaction has exceeded its timeout. */
  TXN_TIMES_OUT,
  /** InitProducerId aborts an open transaction. */
  TXN_ABORTED_BY_INIT,
  /** A leader has the coordinator's verdict on a first write. */
  TXN_VERIFIED,
  /** A marker came between a verification and its append. */
  TXN_VERIFICATION_OUTDATED,
  /** A WriteTxnMarkers request comes after a later one of its sender. */
  TXN_MARKER_OVERTAKEN,
  /** A marker of version 2 meets its producer's next transaction. */
  TXN_MARKER_TOO_LATE;

  @SuppressWarnings("ImmutableEnumChecker") // counting is what it is for
  private long count;

  /** Whether only a transaction reaches it. */
  public boolean isOfTransactions() {
    return name().startsWith("TXN_");
  }

  /** This branch is run. */
  public void reached() {
    count++;
  }

  /** How often since {@link #forgetAll}. */
  public long count() {
    return count;
  }

  /** All counts begin at 0 again. */
  public static void forgetAll() {
    for (Probe probe : values()) {
      probe.count = 0;
    }
  }
}
