package dev.tidemark.membership;

/**
 * How long a broker waits for a heartbeat's response. Half a session leaves time to replace a dead
 * connection. But a response needs a commit, so a slow quorum gets longer, or the broker would
 * never learn that it is unfenced. Times are in milliseconds.
 */
final class HeartbeatTimeout {
  private static final long MAX_MS = 60_000;

  private final long minMs;
  private long neededMs;

  HeartbeatTimeout(long sessionMs) {
    minMs = Math.max(1, sessionMs / 2);
  }

  long ms() {
    return Math.max(minMs, Math.min(neededMs, MAX_MS));
  }

  void onResponse(long elapsedMs) {
    neededMs = 2 * Math.min(elapsedMs, ms());
  }

  /** New metadata during the wait shows that the controller is slow and not gone. */
  void onTimedOut(boolean hasNewMetadata) {
    if (hasNewMetadata) {
      neededMs = 2 * ms();
    }
  }
}
