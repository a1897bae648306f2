package dev.tidemark.replica;

/**
 * What a leader knows about whether one follower's log matches its own. It lasts for one leader
 * epoch, and ends earlier if the follower restarts or truncates. Owned by the leader's shard.
 */
public final class FollowerProof {
  private enum State {
    /** Only what lies below the verified offset is known to match. */
    UNPROVEN,
    /** It may join the ISR, until it leaves it again. */
    PROVEN,
    /** It may not join, whatever it reports. */
    DIFFERENT
  }

  private final int brokerId;
  private State state = State.UNPROVEN;
  private long verifiedOffset = FollowerFetch.NOT_COMPARABLE;
  private long fullPassDueMs = Long.MIN_VALUE;
  private long differenceOffset;
  private boolean awaitsDiscard;

  FollowerProof(int brokerId) {
    this.brokerId = brokerId;
  }

  public int brokerId() {
    return brokerId;
  }

  /** False until the follower has fetched, and for one of a release without digests. */
  public boolean isComparable() {
    return verifiedOffset >= 0;
  }

  /** Applies what the follower has reported. */
  public void setVerifiedOffset(long offset) {
    verifiedOffset = offset;
  }

  /** When the whole log is to be compared; {@link Long#MIN_VALUE} until that was planned. */
  public long fullPassDueMs() {
    return fullPassDueMs;
  }

  public void setFullPassDueMs(long monotonicMs) {
    fullPassDueMs = monotonicMs;
  }

  /** Where a comparison must begin to prove the follower. */
  public long unprovenOffset() {
    return state == State.DIFFERENT ? Math.min(verifiedOffset, differenceOffset) : verifiedOffset;
  }

  /** False if another comparison has found a difference below {@code startOffset}. */
  public boolean isCoveredFrom(long startOffset) {
    return state != State.DIFFERENT || startOffset <= differenceOffset;
  }

  public void transitionToDifferent(long offset) {
    state = State.DIFFERENT;
    differenceOffset = offset;
  }

  /** While an order to truncate may be on its way, nothing lets the follower join. */
  public void setAwaitsDiscard(boolean value) {
    awaitsDiscard = value;
  }

  void transitionToProven() {
    state = State.PROVEN;
  }

  void onLeftIsr() {
    if (state == State.PROVEN) {
      state = State.UNPROVEN;
    }
  }

  /** Whether a follower that ends at {@code endOffset} may join the ISR without a comparison. */
  boolean admits(long endOffset) {
    return !awaitsDiscard
        && switch (state) {
          case UNPROVEN -> !isComparable() || verifiedOffset >= endOffset;
          case PROVEN -> true;
          case DIFFERENT -> false;
        };
  }
}
