package dev.tidemark.server.net;

import java.util.concurrent.TimeUnit;

/**
 * Limits new connections to {@code max.connection.creation.rate} (KIP-612), allowing a burst of one
 * second's worth. As in Kafka, a connection above the rate waits to be accepted. Thread-safe.
 */
public final class ConnectionRate {
  private static final long SECOND_NS = TimeUnit.SECONDS.toNanos(1);

  private int perSecond;
  private long nextNs = System.nanoTime() - SECOND_NS;

  public ConnectionRate(int perSecond) {
    this.perSecond = perSecond;
  }

  synchronized void set(int newPerSecond) {
    perSecond = newPerSecond;
  }

  /**
   * Counts a connection, and returns how long its listener must pause. A rate of 0 is treated as 1.
   */
  synchronized long onAcceptedPauseNs() {
    if (perSecond == Integer.MAX_VALUE) {
      return 0;
    }
    long nowNs = System.nanoTime();
    long dueInNs = Math.max(nextNs - nowNs, -SECOND_NS) + SECOND_NS / Math.max(1, perSecond);
    nextNs = nowNs + dueInNs;
    return Math.max(0, dueInNs);
  }
}
