package dev.tidemark.testkit;

import dev.tidemark.testkit.spi.LinkState;
import java.io.IOException;
import java.time.Duration;

/**
 * The network between two sides of a cluster. It stays as it is set until {@link #heal}; each call
 * replaces the one before.
 */
public final class Link {
  /** Sets the state on the nodes that call over the link. */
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
   * Nothing arrives any more, either way, and nobody is told. As with a real network, what was sent
   * meanwhile arrives after {@link #heal} on connections that were not given up.
   */
  public void cut() {
    set(new LinkState(true, false, 0));
  }

  /** All connections end, and each new one as soon as it is used. */
  public void refuse() {
    set(new LinkState(false, true, 0));
  }

  /** All arrives late by this much, each way. */
  public void delay(Duration by) {
    set(new LinkState(false, false, Math.max(0, by.toMillis())));
  }

  /**
   * Each connection carries so many bytes a second, each way; a request or answer arrives when its
   * last byte would.
   */
  public void throttle(long bytesPerSecond) {
    if (bytesPerSecond < 1) {
      throw new IllegalArgumentException(
          "%d bytes a second are no rate; give at least 1, or cut() the link"
              .formatted(bytesPerSecond));
    }
    set(new LinkState(false, false, 0, bytesPerSecond));
  }

  /** As if nothing had been. */
  public void heal() {
    set(LinkState.SOUND);
  }

  private void set(LinkState state) {
    cluster.run(() -> ends.set(state));
  }
}
