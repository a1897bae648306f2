package dev.tidemark.testkit;

import java.time.Duration;
import java.time.Instant;

/**
 * Advances a cluster's clocks. Application time drives consumer group sessions, record age,
 * transaction timeouts and producer id expiration. The control plane and replica lag have separate
 * clocks and methods. The test's clients always use the real clock.
 */
public final class ClusterTime {
  private static final Duration MAX_CONTROL = Duration.ofMinutes(10);

  private final TidemarkCluster cluster;

  ClusterTime(TidemarkCluster cluster) {
    this.cluster = cluster;
  }

  /**
   * Returns the brokers' application time. After {@link #advance}, use it as the timestamp of
   * records that the brokers should treat as new, because segments roll by record timestamps.
   */
  public Instant now() {
    return Instant.now().plusMillis(cluster.aheadMs());
  }

  /**
   * Advances application time on all brokers, as if no client had sent anything meanwhile. Returns
   * when the work that became due is done: group members whose sessions expired are removed, and
   * segments past their retention are deleted. Compaction and the abort of timed-out transactions
   * may still be running, so a test must wait for their results.
   */
  public void advance(Duration by) {
    cluster.advanceTime(toForwardMs(by));
  }

  /**
   * Adds this much lag to the followers that are behind. A follower whose lag exceeds {@code
   * replica.lag.time.max.ms} (30 s) leaves the ISR. Caught-up followers stay in the ISR.
   */
  public void advanceReplicaLag(Duration by) {
    cluster.advanceReplicaLag(toForwardMs(by));
  }

  /**
   * Fast-forwards the clocks of brokers and controllers by up to ten minutes. Healthy brokers keep
   * sending heartbeats. A frozen or isolated broker loses its lease and is fenced after {@code
   * broker.session.timeout.ms} (9 s). Requests that wait on a broker also time out by this clock.
   */
  public void advanceControlPlane(Duration by) {
    if (by.compareTo(MAX_CONTROL) > 0) {
      throw new IllegalArgumentException(
          "the control plane runs every heartbeat, so "
              + by
              + " is too long; advance it by a little more than broker.session.timeout.ms");
    }
    cluster.advanceControlPlane(toForwardMs(by));
  }

  private static long toForwardMs(Duration by) {
    if (by.isNegative()) {
      throw new IllegalArgumentException("time cannot go back by " + by.negated());
    }
    return by.toMillis();
  }
}
