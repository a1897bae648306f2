package dev.tidemark.testkit;

import dev.tidemark.testkit.spi.LinkState;
import java.io.IOException;
import java.time.Duration;

/**
 * A network link in the cluster. Its state lasts until {@link #heal}; each call replaces the
 * previous state.
 */
public final class Link {
  /** Sets the state on the nodes at the ends of the link. */
  @FunctionalInterface
  interface Ends {
    void set(LinkState state) throws IOException, InterruptedException;
  }

  private final TidemarkCluster cluster;
  private final Ends ends;

  Link(TidemarkCluster cluster, Ends ends) {
    this.cluster = cluster;
    this.ends = ends;
  }

  /**
   * Silently blocks all traffic in both directions. As in a real network, data sent meanwhile
   * arrives after {@link #heal} on connections that are still open.
   */
  public void cut() {
    set(new LinkState(true, false, 0));
  }

  /** Closes all connections, and each new one as soon as it is used. */
  public void refuse() {
    set(new LinkState(false, true, 0));
  }

  /** Delays all traffic by this much in each direction. */
  public void delay(Duration by) {
    set(new LinkState(false, false, Math.max(0, by.toMillis())));
  }

  /**
   * Limits each connection to this rate in each direction. A request or response arrives when its
   * last byte would.
   */
  public void throttle(long bytesPerSecond) {
    if (bytesPerSecond < 1) {
      throw new IllegalArgumentException(
          "the rate must be at least 1 byte per second, not %d; to block the link, use cut()"
              .formatted(bytesPerSecond));
    }
    set(new LinkState(false, false, 0, bytesPerSecond));
  }

  /** Restores normal traffic. */
  public void heal() {
    set(LinkState.SOUND);
  }

  private void set(LinkState state) {
    cluster.run(() -> ends.set(state));
  }
}
