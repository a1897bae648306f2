package dev.tidemark.testkit;

import java.time.Duration;
import java.time.Instant;

/**
 * The time that applications live by: sessions of consumer groups, the age of records, transaction
 * timeouts, how long producers are remembered. The control plane and the lag of replicas move only
 * by their own methods, and the clients of the test always go by the real clock.
 */
public final class ClusterTime {
  private static final Duration MAX_CONTROL = Duration.ofMinutes(10);

  private final TidemarkCluster cluster;

  ClusterTime(TidemarkCluster cluster) {
    this.cluster = cluster;
  }

  /**
   * The brokers' time. Segments roll by record timestamps, so give it to records that are to count
   * as new after {@link #advance}.
   */
  public Instant now() {
    return Instant.now().plusMillis(cluster.aheadMs());
  }

  /**
   * Puts it forward on all brokers, as if nobody had said anything meanwhile; returns when what has
   * fallen due is done: members that were silent for longer than their session are out of their
   * groups, segments past their retention are deleted. Compaction and the abort of timed-out
   * transactions only begin; await them.
   */
  public void advance(Duration by) {
    cluster.advanceTime(forward(by));
  }

  /**
   * Makes followers that lack records lag for that much longer: beyond {@code
   * replica.lag.time.max.ms} (30 s) they leave the ISR. Those that have all records stay in it.
   */
  public void advanceReplicaLag(Duration by) {
    cluster.advanceReplicaLag(forward(by));
  }

  /**
   * Lets time pass quickly between brokers and controllers, up to ten minutes. Brokers that can
   * send their heartbeats do; one that is frozen or cut off loses its lease and is fenced after
   * {@code broker.session.timeout.ms} (9 s). Requests that wait at a broker run out by this time
   * too.
   */
  public void advanceControlPlane(Duration by) {
    if (by.compareTo(MAX_CONTROL) > 0) {
      throw new IllegalArgumentException(
          "the control plane lives through each heartbeat, so "
              + by
              + " is too long; advance it by a little more than broker.session.timeout.ms");
    }
    cluster.advanceControlPlane(forward(by));
  }

  private static long forward(Duration by) {
    if (by.isNegative()) {
      throw new IllegalArgumentException("time does not go back by " + by.negated());
    }
    return by.toMillis();
  }
}
