package dev.tidemark.replica.fetch;

import dev.tidemark.replica.FetchPosition;
import dev.tidemark.replica.PartitionFollower;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** A fetcher's state for one follower, including the position that the leader's session holds. */
final class FetchedFollower {
  private static final long FIRST_BACKOFF_MS = 5;
  private static final int MAX_DOUBLINGS = 20;

  final PartitionFollower follower;
  final PartitionKey key;

  /** The position last sent to the leader; null if the partition is not in the session. */
  @Nullable FetchPosition told;

  /** Whether a backoff or a ListOffsets request is pending, whose completion resumes the follower. */
  boolean resting;

  /** Identifies the current ListOffsets request to responses and timers. */
  long questionNumber;

  /** Consecutive responses from a leader that has not applied its election yet. */
  private int earlyFetches;

  FetchedFollower(PartitionFollower follower) {
    this.follower = follower;
    this.key = PartitionKey.of(follower.log().id());
  }

  /** Whether the position must be sent to the leader. A change of only the high watermark can wait. */
  boolean hasNews() {
    FetchPosition known = told;
    if (known == null) {
      return true;
    }
    FetchPosition now = follower.position();
    return known.fetchOffset() != now.fetchOffset()
        || known.lastFetchedEpoch() != now.lastFetchedEpoch()
        || known.leaderEpoch() != now.leaderEpoch()
        || known.logStartOffset() != now.logStartOffset();
  }

  void onResponse(Errors error) {
    earlyFetches =
        switch (error) {
          case UNKNOWN_LEADER_EPOCH,
              NOT_LEADER_OR_FOLLOWER,
              UNKNOWN_TOPIC_ID,
              UNKNOWN_TOPIC_OR_PARTITION ->
              Math.min(earlyFetches + 1, MAX_DOUBLINGS);
          default -> 0;
        };
  }

  /**
   * A new leader is usually milliseconds behind in metadata, so that backoff starts short and
   * doubles.
   */
  long backoffMs(long maxMs) {
    return earlyFetches == 0 ? maxMs : Math.min(maxMs, FIRST_BACKOFF_MS << (earlyFetches - 1));
  }
}
