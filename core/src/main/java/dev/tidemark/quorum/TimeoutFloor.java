package dev.tidemark.quorum;

/**
 * The least that a node's election, fetch and request timeouts must be, given the delays that it
 * has seen. With fast disks and links the configured timeouts are above it.
 *
 * <p>Only slow syncs and slow responses raise it. Rounds that fail for lack of voters do not, so
 * the first election after a long outage is as fast as any other. Times are in milliseconds.
 */
final class TimeoutFloor {
  /** The highest floor, and how long a late response is awaited. */
  static final long MAX_MS = 60_000;

  /** The longest wait: a new leader and then a follower store the epoch and its first records. */
  private static final int SYNCS_PER_ROUND = 10;

  /** A longer sync is more likely a paused process. If not, late responses follow. */
  private static final long MAX_SYNC_MS = 4_000;

  /** A voter waits for its vote to arrive, for the winner's announcement and for a first Fetch. */
  private static final int RESPONSES_PER_ROUND = 3;

  private final long electionTimeoutMs;
  private long syncMs;
  private long lastSyncMs;
  private long timedOffset = -1;
  private long timedSinceMs;
  private long forResponsesMs;

  TimeoutFloor(QuorumTimeouts timeouts) {
    this.electionTimeoutMs = timeouts.electionTimeoutMs();
  }

  long ms() {
    return Math.max(SYNCS_PER_ROUND * syncMs, forResponsesMs);
  }

  boolean isRaisedBySyncs() {
    return SYNCS_PER_ROUND * syncMs > electionTimeoutMs;
  }

  /** Records the duration of a local sync. A slow one is forgotten after a few fast ones. */
  void onSync(long durationMs) {
    long repeatedMs = Math.min(lastSyncMs, durationMs); // a single stall is no slow disk
    lastSyncMs = durationMs;
    syncMs = Math.max(syncMs / 2, Math.min(repeatedMs, MAX_SYNC_MS));
  }

  /** Call after each poll of a leader. It sends no Fetch, so its commits lower the floor. */
  void onLeading(long logEndOffset, long highWatermark, long nowMs) {
    if (timedOffset >= 0 && highWatermark >= timedOffset) {
      lowerFor(nowMs - timedSinceMs);
      timedOffset = -1;
    }
    if (timedOffset < 0 && highWatermark < logEndOffset) {
      timedOffset = logEndOffset;
      timedSinceMs = nowMs;
    }
  }

  /**
   * How far the response to a request that is sent now may raise the floor. One round at most
   * doubles it, since a peer that was frozen responds very late without being slow.
   */
  long nextLimitMs() {
    return Math.min(MAX_MS, 2 * Math.max(electionTimeoutMs, forResponsesMs));
  }

  /** Records the delay of a vote, or of a response that came too late to be used. */
  void raiseFor(long delayMs, long limitMs) {
    forResponsesMs = Math.max(forResponsesMs, Math.min(RESPONSES_PER_ROUND * delayMs, limitMs));
  }

  /**
   * Records the delay of a timely Fetch response from the leader. It never raises the floor, so
   * that fast voters still replace a leader that becomes slow.
   */
  void lowerFor(long delayMs) {
    long neededMs = Math.max(RESPONSES_PER_ROUND * delayMs, forResponsesMs * 7 / 8);
    forResponsesMs = Math.min(forResponsesMs, neededMs);
  }
}
