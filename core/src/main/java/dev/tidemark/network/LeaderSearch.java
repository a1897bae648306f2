package dev.tidemark.network;

import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Measures for how long the client on one connection has been asking for leaders. A client that has
 * found them asks every few minutes, and one that has not asks at least once a second.
 */
final class LeaderSearch {
  /** Leaves room for a client that spreads its requests over a few brokers. */
  private static final long MAX_GAP_NS = 5_000_000_000L;

  private boolean hasAsked;
  private long firstNs;
  private long lastNs;

  /** Returns the duration of the search that a request continues, or 0. */
  long onRequest(ApiKeys api, long nowNs) {
    if (api != ApiKeys.METADATA && api != ApiKeys.FIND_COORDINATOR) {
      return 0;
    }
    if (!hasAsked || nowNs - lastNs > MAX_GAP_NS) {
      firstNs = nowNs;
    }
    hasAsked = true;
    lastNs = nowNs;
    return (nowNs - firstNs) / 1_000_000;
  }
}
