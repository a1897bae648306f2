package dev.tidemark.replica.isr;

import dev.tidemark.log.manifest.ReplicaManifest.Copied;

/**
 * What a leader knows about whether one follower's log matches its own. This knowledge is discarded
 * when the leader epoch ends, and when the follower restarts or truncates. Owned by the leader's
 * shard.
 */
public final class FollowerProof {
  private enum State {
    /** Only the log below the verified offset is known to match. */
    UNPROVEN,
    /** The follower may join the ISR. This lasts until it next leaves the ISR. */
    PROVEN,
    /** The follower may not join the ISR, whatever it reports. */
    DIFFERENT
  }

  private final int brokerId;
  private State state = State.UNPROVEN;
  private long verifiedOffset = FollowerFetch.NOT_COMPARABLE;
  private long fullPassDueMs = Long.MIN_VALUE;
  private long differenceOffset;
  private Copied copied = Copied.NONE;
  private long cleanersSkippedUntilMs = Long.MIN_VALUE;
  private long compactionHeldUntilMs = Long.MIN_VALUE;
  private boolean awaitsDiscard;
  private boolean wasToldToDiscard;

  FollowerProof(int brokerId) {
    this.brokerId = brokerId;
  }

  public int brokerId() {
    return brokerId;
  }

  /**
   * False until the follower has fetched, and always false if the follower runs a release without
   * digests.
   */
  public boolean isComparable() {
    return verifiedOffset >= 0;
  }

  /** The part of the follower's log that is an unconfirmed copy, as of its last digest. */
  public Copied copied() {
    return copied;
  }

  public void setCopied(Copied reported) {
    copied = reported;
  }

  /** Records the verified offset that the follower reported. */
  public void setVerifiedOffset(long offset) {
    verifiedOffset = offset;
  }

  /**
   * When the next comparison of the whole log is due; {@link Long#MIN_VALUE} until one is
   * scheduled.
   */
  public long fullPassDueMs() {
    return fullPassDueMs;
  }

  public void setFullPassDueMs(long monotonicMs) {
    fullPassDueMs = monotonicMs;
  }

  /** The offset at which a comparison must start to prove that the follower matches. */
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

  /** While a request to truncate may be in flight, the follower cannot join the ISR. */
  public void setAwaitsDiscard(boolean value) {
    awaitsDiscard = value;
    wasToldToDiscard |= value;
  }

  /** Keeps the leader from raising the compaction mark. */
  public void holdCompactionUntil(long monotonicMs) {
    compactionHeldUntilMs = monotonicMs;
  }

  public void releaseCompaction() {
    compactionHeldUntilMs = Long.MIN_VALUE;
  }

  /** Until then comparisons do not wait for the cleaners, since one has waited in vain. */
  public void skipCleanersUntil(long monotonicMs) {
    cleanersSkippedUntilMs = monotonicMs;
  }

  public boolean awaitsCleaners(long nowMs) {
    return nowMs >= cleanersSkippedUntilMs;
  }

  public boolean holdsCompaction(long nowMs) {
    return nowMs < compactionHeldUntilMs;
  }

  boolean wasToldToDiscard() {
    return wasToldToDiscard;
  }

  public void transitionToProven() {
    state = State.PROVEN;
  }

  void onLeftIsr() {
    if (state == State.PROVEN) {
      state = State.UNPROVEN;
    }
  }

  /** Whether a follower that ends at {@code endOffset} may join the ISR without a comparison. */
  public boolean admits(long endOffset) {
    return !awaitsDiscard
        && switch (state) {
          case UNPROVEN -> !isComparable() || verifiedOffset >= endOffset;
          case PROVEN -> true;
          case DIFFERENT -> false;
        };
  }

  /** Whether a comparison has found a difference that is not settled yet. */
  public boolean isDifferent() {
    return state == State.DIFFERENT;
  }
}
