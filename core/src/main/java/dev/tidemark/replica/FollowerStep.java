package dev.tidemark.replica;

/** The next action that a follower needs from its fetcher. */
public enum FollowerStep {
  /** Fetch from {@link PartitionFollower#position}. */
  FETCH,

  /** Fetch after a backoff, because of an error that may be transient. */
  BACK_OFF,

  /**
   * Get the leader's log start and end offsets with ListOffsets, because the fetch offset is out of
   * range.
   */
  LIST_OFFSETS,

  /** Get the {@link EarlierProducers} with ListOffsets, because the tiered log is empty. */
  FETCH_PRODUCERS,

  /** Get the leader's log start offset without fetching, because the disk is full. */
  POLL_LOG_START,
  /** Wait until the follower's sync completes. */
  AWAIT_SYNC,
  /** Wait until the disk has caught up with the backlog that was copied so far. */
  AWAIT_WRITE_BACK,
  /** Wait until the diverging records are saved as a lost tail and truncated. */
  AWAIT_TRUNCATION,

  /** Wait until a truncation or a purge mark that could not be written is tried again. */
  AWAIT_RETRY,

  /** Wait until the leader has read its log without damage, before this one is emptied. */
  AWAIT_SOURCE_CHECK,
  /** Wait until the log has rolled a new segment and has appended the last records. */
  AWAIT_ROLL,

  /** Wait until the follower's {@link FetchHold} changes. */
  AWAIT_RELEASE,

  /** Wait for newer metadata, because there is no leader or the known one was deposed. */
  AWAIT_METADATA,

  /** Stop fetching, because the log has failed or the role has ended. */
  NONE;

  /** Whether the step takes only a write to disk or a round trip, after which a fetch follows. */
  public boolean isShort() {
    return this == LIST_OFFSETS
        || this == FETCH_PRODUCERS
        || this == AWAIT_SYNC
        || this == AWAIT_TRUNCATION
        || this == AWAIT_ROLL;
  }
}
