package dev.tidemark.quorum;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Probe;
import dev.tidemark.protocol.field.PrivateField;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Raises the fetch timeout for a node that stalls, in a garbage collection or in a sync of a
 * saturated disk. Its peers cannot tell such a stall from a freeze, so the node tells them in each
 * Fetch how long they should wait, judging by its earlier stalls.
 */
final class Stalls {
  /** The longest timeout. A longer stall was a freeze, and says nothing about the next. */
  private static final long MAX_MS = 5_000;

  /** Kafka's fetch timeout. It stays, since full collections can be hours apart. */
  private static final long MAX_LASTING_MS = 2_000;

  private static final long RECENT_MS = 10_000;

  /** Stalls grow, and part of each passes unnoticed while the node would have been idle. */
  private static final int MARGIN = 5;

  private final Clock clock;
  private final long configuredMs;
  private final Map<Integer, Long> byPeer = new HashMap<>();
  private long dueMs = Long.MAX_VALUE;
  private long lastingMs;
  private long recentMs;
  private long recentUntilMs = Long.MIN_VALUE;
  private int epoch = -1;

  Stalls(Clock clock, QuorumTimeouts timeouts) {
    this.clock = clock;
    this.configuredMs = timeouts.fetchTimeoutMs();
  }

  /** Call whenever the node runs, with the longest that it means to wait until the next call. */
  void onRunning(long nextWithinMs) {
    long nowMs = clock.monotonicMs();
    long lateMs = nowMs > dueMs ? nowMs - dueMs : 0;
    dueMs = nowMs + nextWithinMs;
    long neededMs = Math.min(MAX_MS, MARGIN * lateMs);
    if (neededMs > configuredMs && lateMs <= MAX_MS && epoch >= 0) {
      Probe.QUORUM_NODE_STALLS.reached();
      lastingMs = Math.max(lastingMs, Math.min(MAX_LASTING_MS, neededMs));
      recentMs = Math.max(nowMs < recentUntilMs ? recentMs : 0, neededMs);
      recentUntilMs = nowMs + RECENT_MS;
    }
  }

  /** Stalls count from the first known leader on, since those of a start do not recur. */
  void onLeaderKnown(int currentEpoch) {
    if (currentEpoch != epoch) {
      epoch = currentEpoch;
      byPeer.clear();
    }
  }

  /** The least fetch timeout, for this node's stalls and those of its leader or followers. */
  long timeoutMs() {
    long timeoutMs = ownMs();
    for (long peerMs : byPeer.values()) {
      timeoutMs = Math.max(timeoutMs, peerMs);
    }
    return timeoutMs;
  }

  private long ownMs() {
    return clock.monotonicMs() < recentUntilMs ? Math.max(recentMs, lastingMs) : lastingMs;
  }

  /** Adds nothing for a node that has not stalled. */
  void announceIn(ApiMessage fetch) {
    if (lastingMs > 0) {
      PrivateField.STALL_TIMEOUT.putLong(fetch, ownMs());
    }
  }

  void onReceived(int peerId, ApiMessage fetch) {
    long peerMs = Math.min(MAX_MS, PrivateField.STALL_TIMEOUT.longIn(fetch, 0));
    byPeer.compute(peerId, (id, before) -> peerMs > 0 ? peerMs : null);
  }
}
