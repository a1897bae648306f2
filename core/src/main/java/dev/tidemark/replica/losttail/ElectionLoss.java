package dev.tidemark.replica.losttail;

import dev.tidemark.env.Clock;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.epoch.EpochEnd;
import dev.tidemark.replica.losttail.LostTailEntry.State;
import org.jspecify.annotations.Nullable;

/**
 * The new leader's estimate of what an election lost: the part of the old leader's log that its own
 * log lacks. The estimate starts as an unconfirmed lower bound, possibly empty, based on the old
 * leader's last known log end offset. It becomes exact when the old leader returns and truncates,
 * and stays unconfirmed if the old leader never returns.
 */
public final class ElectionLoss {
  private static final long UNKNOWN = -1;

  /** A follower reports its log start offset only once it is checkpointed. */
  private static final long START_REPORT_MS = 10_000;

  private final int oldLeaderId;
  private final int oldLeaderEpoch;
  private final int newLeaderEpoch;
  private final long seenBeforeMs;
  private final long electedEndOffset;
  private final long atMs;
  private State certainty;
  private long startOffset;
  private long endOffset;
  private boolean hasReturned;
  private long firstReportMs = Long.MIN_VALUE;
  private long oldLeaderStartOffset = UNKNOWN;

  public ElectionLoss(
      SeenLeader previousLeader, int newLeaderEpoch, long electedEndOffset, Clock clock) {
    this.oldLeaderId = previousLeader.leaderId();
    this.oldLeaderEpoch = previousLeader.leaderEpoch();
    this.newLeaderEpoch = newLeaderEpoch;
    this.seenBeforeMs =
        previousLeader.logEndOffset() < 0 ? UNKNOWN : clock.monotonicMs() - previousLeader.seenMs();
    this.electedEndOffset = electedEndOffset;
    this.atMs = clock.wallMs();
    // A planned handover raises the leader epoch by at most 2, since it passes through one epoch
    // without a leader. After a larger jump, another broker may have led in between.
    boolean handedOver = previousLeader.copiedAll() && newLeaderEpoch <= oldLeaderEpoch + 2;
    this.certainty = handedOver ? State.EXACT : State.UNCONFIRMED;
    this.startOffset = electedEndOffset;
    this.endOffset = Math.max(previousLeader.logEndOffset(), electedEndOffset);
  }

  /** Restores a loss that this broker recorded for an election before it restarted. */
  public ElectionLoss(LostTailEntry listed) {
    this.oldLeaderId = listed.ofBroker();
    this.oldLeaderEpoch = listed.lastEpoch();
    this.newLeaderEpoch = listed.leaderEpoch();
    this.seenBeforeMs = listed.seenBeforeMs();
    this.electedEndOffset = listed.startOffset();
    this.atMs = listed.atMs();
    this.certainty = listed.state();
    this.startOffset = listed.startOffset();
    this.endOffset = listed.endOffset();
  }

  /**
   * Updates the estimate from a Fetch request of the old leader. The first request shows the old
   * leader's log end offset. The old leader then truncates, possibly in several steps, until a
   * request no longer diverges. If the first request does not diverge but is below the last known
   * end offset, the old leader has lost its log in some other way.
   */
  public void onFetch(int replicaId, long fetchOffset, @Nullable EpochEnd diverging) {
    if (replicaId != oldLeaderId || certainty != State.UNCONFIRMED) {
      return;
    }
    if (diverging != null) {
      endOffset = hasReturned ? endOffset : Math.max(endOffset, fetchOffset);
      hasReturned = true;
    } else if (hasReturned) {
      certainty = State.EXACT;
      startOffset = Math.min(startOffset, fetchOffset);
    } else {
      certainty = fetchOffset >= endOffset ? State.EXACT : State.GONE;
    }
  }

  /**
   * How certain the estimate is. Once it is exact, the old leader's own list of lost tails has the
   * full details.
   */
  public State certainty() {
    return certainty;
  }

  public void onLogStart(int replicaId, long logStartOffset, long nowMs) {
    if (replicaId == oldLeaderId) {
      firstReportMs = firstReportMs == Long.MIN_VALUE ? nowMs : firstReportMs;
      if (nowMs - firstReportMs <= START_REPORT_MS) {
        oldLeaderStartOffset = Math.max(oldLeaderStartOffset, logStartOffset);
      }
    }
  }

  /** The log start offset with which the old leader returned; -1 until it has. */
  public long oldLeaderStartOffset() {
    return oldLeaderStartOffset;
  }

  public int oldLeaderId() {
    return oldLeaderId;
  }

  public int newLeaderEpoch() {
    return newLeaderEpoch;
  }

  /** How long before the election the old leader's log end offset was last seen; -1 if never. */
  public long seenBeforeMs() {
    return seenBeforeMs;
  }

  /** The first lost offset; equal to the end offset if no loss is known. */
  public long startOffset() {
    return startOffset;
  }

  /** The end of the lost range, exclusive. */
  public long endOffset() {
    return endOffset;
  }

  /** The number of lost offsets; a lower bound while unconfirmed. */
  public long offsets() {
    return endOffset - startOffset;
  }

  /** This loss as an entry in the new leader's list of lost tails. */
  public LostTailEntry entry(LogId id) {
    return new LostTailEntry(
        id.topic(),
        id.partition(),
        electedEndOffset + "-" + newLeaderEpoch,
        certainty,
        oldLeaderId,
        oldLeaderEpoch,
        oldLeaderEpoch,
        newLeaderEpoch,
        startOffset,
        endOffset,
        UNKNOWN,
        UNKNOWN,
        UNKNOWN,
        0,
        seenBeforeMs,
        atMs);
  }

  @Override
  public String toString() {
    String range = "offsets " + startOffset + " to " + (endOffset - 1) + " of broker ";
    return (certainty == State.EXACT ? range : "at least " + range)
        + oldLeaderId
        + " (leader epoch "
        + oldLeaderEpoch
        + ", seen "
        + seenBeforeMs
        + " ms before leader epoch "
        + newLeaderEpoch
        + ")";
  }
}
