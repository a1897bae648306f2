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
  private static final long MIN_STALL_MS = 150;

  /** The longest timeout. A longer stall was a freeze, and says nothing about the next. */
  private static final long MAX_MS = 5_000;

  /** Kafka's fetch timeout. It stays, since full collections can be hours apart. */
  private static final long LASTING_MS = 2_000;

  private static final long RECENT_MS = 10_000;

  /** Stalls grow, and part of each passes unnoticed while the node would have been idle. */
  private static final int MARGIN = 5;

  private record Timeout(long ms, long untilMs) {
    static final Timeout NONE = new Timeout(0, Long.MIN_VALUE);

    long at(long nowMs) {
      return nowMs < untilMs ? ms : 0;
    }
  }

  private final Clock clock;
  private final long configuredMs;
  private final Map<Integer, Timeout> byPeer = new HashMap<>();
  private Timeout announced = Timeout.NONE;

  /** Gives the messages that arrived during a stall time to be read. */
  private Timeout afterOwnStall = Timeout.NONE;

  private long dueMs = Long.MAX_VALUE;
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
    if (lateMs >= MIN_STALL_MS && lateMs <= MAX_MS && epoch >= 0) {
      Probe.QUORUM_NODE_STALLS.reached();
      long neededMs = Math.min(MAX_MS, MARGIN * lateMs);
      announced = new Timeout(Math.max(announced.at(nowMs), neededMs), nowMs + RECENT_MS);
      afterOwnStall = new Timeout(MAX_MS, nowMs + configuredMs / 2);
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
    long nowMs = clock.monotonicMs();
    long timeoutMs = afterOwnStall.at(nowMs);
    for (Timeout peer : byPeer.values()) {
      timeoutMs = Math.max(timeoutMs, peer.at(nowMs));
    }
    return timeoutMs;
  }

  /** Adds nothing for a node that has not stalled. */
  void announceIn(ApiMessage fetch) {
    if (announced.ms > 0) {
      PrivateField.STALL_TIMEOUT.putLong(
          fetch, Math.max(LASTING_MS, announced.at(clock.monotonicMs())));
    }
  }

  void onReceived(int peerId, ApiMessage fetch) {
    long peerMs = Math.min(MAX_MS, PrivateField.STALL_TIMEOUT.longIn(fetch, 0));
    if (peerMs > 0) {
      byPeer.put(peerId, new Timeout(peerMs, clock.monotonicMs() + RECENT_MS));
    } else {
      byPeer.remove(peerId);
    }
  }
}
