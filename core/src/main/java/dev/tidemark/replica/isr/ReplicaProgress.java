package dev.tidemark.replica.isr;

import dev.tidemark.env.Timers;
import dev.tidemark.replica.stats.FollowerMeter;
import org.jspecify.annotations.Nullable;

/**
 * A leader's view of one follower, for one leader epoch. No state carries over to another epoch,
 * because the follower may have truncated under a different leader in between.
 */
public final class ReplicaProgress {
  public static final long UNKNOWN = -1;
  private static final long NEVER = Long.MIN_VALUE;

  private final int brokerId;
  private final FollowerMeter meter;
  private long brokerEpoch = UNKNOWN;
  private long endOffset = UNKNOWN;
  private long logStartOffset = UNKNOWN;
  private long highWatermark = UNKNOWN;
  private int lastFetchedEpoch = -1;
  private long lastCaughtUpMs;
  private long lastFetchMs = NEVER;
  private long leaderEndAtLastFetch = Long.MAX_VALUE;
  private long confirmedRound = ReplicaRounds.NONE;
  private boolean inMaximalIsr;
  private boolean electable;
  private boolean awaitsFencing;
  private boolean mayHaveTruncated;
  private long neededContactMs = NEVER;
  private @Nullable JoinHold hold;
  private FollowerProof proof;

  /**
   * An in-sync follower counts as caught up at {@code nowMs}, which gives it time for its first
   * fetch.
   */
  public ReplicaProgress(int brokerId, boolean inSync, long nowMs) {
    this.brokerId = brokerId;
    this.meter = new FollowerMeter(nowMs);
    this.proof = new FollowerProof(brokerId);
    this.lastCaughtUpMs = inSync ? nowMs : NEVER;
  }

  public FollowerProof proof() {
    return proof;
  }

  /** Whether the newest metadata has the follower in the ISR or the ELR. */
  public boolean isElectable() {
    return electable;
  }

  public void setElectable(boolean electable) {
    this.electable = electable;
  }

  public FollowerMeter meter() {
    return meter;
  }

  /** When the follower last had the leader's whole log; {@link Long#MIN_VALUE} if never. */
  public long lastCaughtUpMs() {
    return lastCaughtUpMs;
  }

  public int brokerId() {
    return brokerId;
  }

  /** The broker epoch of the follower's last fetch, or {@link #UNKNOWN}. */
  public long brokerEpoch() {
    return brokerEpoch;
  }

  /** The follower's log end offset, or {@link #UNKNOWN} until it has fetched. */
  public long endOffset() {
    return endOffset;
  }

  /** Whether the follower has had a reason to remove records, or has reported a lower offset. */
  public boolean mayHaveTruncated() {
    return mayHaveTruncated || proof.wasToldToDiscard();
  }

  /** Records a fetch that diverges or is out of range. */
  public void onMismatch() {
    mayHaveTruncated = true;
  }

  /** The follower's log start offset, or {@link #UNKNOWN}. */
  public long logStartOffset() {
    return logStartOffset;
  }

  /** The follower's high watermark at its last fetch, or {@link #UNKNOWN}. */
  long highWatermark() {
    return highWatermark;
  }

  /** The epoch of the follower's last record, -1 without one. */
  int lastFetchedEpoch() {
    return lastFetchedEpoch;
  }

  /** The last round that the follower confirmed before it left a fetch session, as for a sync. */
  public long confirmedRound() {
    return confirmedRound;
  }

  public void onRoundConfirmed(long round) {
    confirmedRound = Math.max(confirmedRound, round);
  }

  public boolean hasFetched() {
    return lastFetchMs != NEVER;
  }

  /** Whether the follower is in the committed or the proposed ISR. */
  public boolean isInMaximalIsr() {
    return inMaximalIsr;
  }

  public void setInMaximalIsr(boolean value) {
    if (inMaximalIsr && !value) {
      proof.onLeftIsr();
    }
    if (value && hold != null) {
      hold.cancel();
      hold = null;
    }
    inMaximalIsr = value;
  }

  /** Whether the high watermark waits for this follower, although it is outside the ISR. */
  public boolean isHeldFor() {
    return hold != null && hold.isActive();
  }

  /** See {@link JoinHold}. */
  public void renewHold(long nowMs, Timers timers, Runnable onEnded) {
    if (lastCaughtUpMs != NEVER) {
      hold = hold == null ? new JoinHold() : hold;
      hold.renew(lastCaughtUpMs, nowMs, timers, onEnded);
    }
  }

  /** Doubts that the follower is reachable until its broker has fetched at or after this time. */
  public void requireContactSince(long timeMs) {
    neededContactMs = timeMs;
  }

  public boolean isReachable(long lastContactMs) {
    return lastContactMs >= neededContactMs;
  }

  /**
   * Records a fetch that did not diverge. If the fetch offset has reached the leader's log end
   * offset, the follower is caught up as of now. If it has reached the log end offset that the
   * leader had at the previous fetch, the follower was caught up as of that fetch. Without this
   * second rule, no follower would stay in sync under steady writes.
   */
  public void onFetch(FollowerFetch fetch, long leaderEndOffset, long nowMs) {
    awaitsFencing = false;
    mayHaveTruncated |= fetch.brokerEpoch() == brokerEpoch && fetch.fetchOffset() < endOffset;
    if (fetch.fetchOffset() < endOffset || fetch.brokerEpoch() != brokerEpoch) {
      proof = new FollowerProof(brokerId);
    }
    proof.setVerifiedOffset(fetch.verifiedOffset());
    if (fetch.fetchOffset() >= leaderEndOffset) {
      lastCaughtUpMs = Math.max(lastCaughtUpMs, nowMs);
    } else if (fetch.fetchOffset() >= leaderEndAtLastFetch) {
      lastCaughtUpMs = Math.max(lastCaughtUpMs, lastFetchMs);
    }
    lastFetchMs = nowMs;
    meter.onFetch(fetch.fetchOffset(), nowMs);
    leaderEndAtLastFetch = leaderEndOffset;
    endOffset = fetch.fetchOffset();
    lastFetchedEpoch = fetch.lastFetchedEpoch();
    logStartOffset = fetch.logStartOffset();
    highWatermark = fetch.highWatermark();
    brokerEpoch = fetch.brokerEpoch();
  }

  /**
   * Called after an append. If the follower had the whole log before the append, it is considered
   * caught up as of its broker's last Fetch request.
   */
  public void onLeaderAppend(long endOffsetBefore, long lastContactMs) {
    if (endOffset == endOffsetBefore) {
      lastCaughtUpMs = Math.max(lastCaughtUpMs, lastContactMs);
    }
  }

  /** The follower has all that the leader had at {@code timeMs}. */
  public void onCaughtUpAsOf(long timeMs) {
    lastCaughtUpMs = Math.max(lastCaughtUpMs, timeMs);
  }

  /** Whether the follower has the leader's whole log, or had it within the lag limits. */
  public boolean isCaughtUp(long leaderEndOffset, LagRule lag, long nowMs) {
    if (endOffset == leaderEndOffset) {
      return true;
    }
    boolean near = endOffset == UNKNOWN || leaderEndOffset - endOffset <= lag.offsetsMax();
    return near && lastCaughtUpMs != NEVER && nowMs - lastCaughtUpMs <= lag.timeMaxMs();
  }

  /**
   * Whether the follower's broker is probably fenced, by a metadata record that has not arrived
   * yet.
   */
  public boolean awaitsFencing() {
    return awaitsFencing;
  }

  public void setAwaitsFencing(boolean value) {
    awaitsFencing = value;
  }

  public boolean wasCaughtUpSince(long sinceMs) {
    return lastCaughtUpMs >= sinceMs;
  }

  @Override
  public String toString() {
    return "broker " + brokerId + " (epoch " + brokerEpoch + ") at " + endOffset;
  }
}
