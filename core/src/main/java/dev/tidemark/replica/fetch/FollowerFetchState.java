package dev.tidemark.replica.fetch;

import dev.tidemark.replica.FetchPosition;
import dev.tidemark.replica.PartitionFollower;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** A fetcher's state for one follower, including the position that the leader's session holds. */
final class FollowerFetchState {
  private static final long FIRST_BACKOFF_MS = 5;
  private static final int MAX_DOUBLINGS = 20;

  final PartitionFollower follower;
  final PartitionKey key;

  /** The position last sent to the leader; null if the partition is not in the session. */
  @Nullable FetchPosition sentPosition;

  /**
   * Whether a backoff or a ListOffsets request is pending, whose completion resumes the follower.
   */
  boolean suspended;

  /** What the fetcher has counted of {@link PartitionFollower#bytesAwaitingRoll}. */
  int bytesAwaitingRoll;

  /** Identifies the current ListOffsets request to responses and timers. */
  long listOffsetsNumber;

  /** Consecutive responses from a leader that has not applied its election yet. */
  private int earlyFetches;

  FollowerFetchState(PartitionFollower follower) {
    this.follower = follower;
    this.key = PartitionKey.of(follower.log().id());
  }

  /**
   * Whether the position must be sent to the leader. A change of only the high watermark can wait.
   */
  boolean hasPositionChanged() {
    FetchPosition sent = sentPosition;
    if (sent == null) {
      return true;
    }
    FetchPosition current = follower.position();
    return sent.fetchOffset() != current.fetchOffset()
        || sent.lastFetchedEpoch() != current.lastFetchedEpoch()
        || sent.leaderEpoch() != current.leaderEpoch()
        || sent.logStartOffset() != current.logStartOffset()
        || !sent.mark().equals(current.mark());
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
   * The backoff before the next fetch. If the leader has not applied its election yet, it usually
   * will within milliseconds, so the backoff then starts short and doubles up to {@code maxMs}.
   */
  long backoffMs(long maxMs) {
    return earlyFetches == 0 ? maxMs : Math.min(maxMs, FIRST_BACKOFF_MS << (earlyFetches - 1));
  }
}
