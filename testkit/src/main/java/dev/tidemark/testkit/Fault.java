package dev.tidemark.testkit;

import java.util.function.IntSupplier;

/**
 * Something that happens to requests of clients, or to replication, until it is ended. It tells how
 * often it has happened, so that a test can show that what it is about took place.
 */
public final class Fault implements AutoCloseable {
  private final TidemarkCluster cluster;
  private final String what;
  private final IntSupplier times;
  private final Runnable end;

  Fault(TidemarkCluster cluster, String what, IntSupplier times, Runnable end) {
    this.cluster = cluster;
    this.what = what;
    this.times = times;
    this.end = end;
  }

  /** How many requests it has happened to so far. */
  public int times() {
    return times.getAsInt();
  }

  /**
   * Waits until it has happened to that many requests.
   *
   * @throws AssertionError when it has not in time
   */
  public Fault await(int times) {
    int unused =
        cluster.waitFor(this::times, seen -> seen >= times, "how often it happened that " + this);
    return this;
  }

  /** Ends it: requests fare as usual, and answers that were held are sent. */
  @Override
  public void close() {
    end.run();
  }

  @Override
  public String toString() {
    return what;
  }
}
