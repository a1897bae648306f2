package dev.tidemark.testkit;

import java.util.function.IntSupplier;

/**
 * A fault in client requests or replication that lasts until it is closed. It counts its
 * occurrences, so that a test can verify that the fault took effect.
 */
public final class Fault implements AutoCloseable {
  private final TidemarkCluster cluster;
  private final String description;
  private final IntSupplier times;
  private final Runnable end;

  Fault(TidemarkCluster cluster, String description, IntSupplier times, Runnable end) {
    this.cluster = cluster;
    this.description = description;
    this.times = times;
    this.end = end;
  }

  /** Returns how many requests the fault has affected so far. */
  public int times() {
    return times.getAsInt();
  }

  /**
   * Waits until the fault has affected this many requests.
   *
   * @throws AssertionError on timeout
   */
  public Fault await(int times) {
    int _ = cluster.waitFor(this::times, seen -> seen >= times, "the fault in which " + this);
    return this;
  }

  /** Ends the fault: requests are handled normally again, and held responses are sent. */
  @Override
  public void close() {
    end.run();
  }

  @Override
  public String toString() {
    return description;
  }
}
