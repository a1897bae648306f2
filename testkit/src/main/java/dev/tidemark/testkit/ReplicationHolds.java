package dev.tidemark.testkit;

import dev.tidemark.testkit.spi.ReplicationHold;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Holds the two decisions of replication while records go on flowing: what is committed, and who is
 * in sync.
 *
 * <pre>{@code
 * try (Fault held = cluster.replication().holdHighWatermark("orders", 0)) {
 *   producer.send(order);
 *   cluster.await("orders", 0, PartitionState::isCopiedButUncommitted);
 * }
 * }</pre>
 */
public final class ReplicationHolds {
  private final TidemarkCluster cluster;
  private final Disruptions disruptions;

  ReplicationHolds(TidemarkCluster cluster, Disruptions disruptions) {
    this.cluster = cluster;
    this.disruptions = disruptions;
  }

  /**
   * Followers get what is written from now on, up to {@code replica.fetch.max.bytes} (1 MiB) of it,
   * and the leader does not hear that they have it: consumers do not see it, and {@code acks=all}
   * waits. To the leader they lag, so they leave the ISR after {@code replica.lag.time.max.ms} (30
   * s). The next leader is not held.
   *
   * @throws IllegalStateException if no follower is in sync
   */
  public Fault holdHighWatermark(String topic, int partition) {
    PartitionState now = cluster.state(topic, partition);
    if (now.inSync().size() < 2) {
      throw new IllegalStateException(
          "%s-%d has no follower in sync that its high watermark waits for; give it two replicas or more, and await PartitionState::isWhole"
              .formatted(topic, partition));
    }
    long endOffset = now.replica(now.leader()).logEndOffset();
    return begin(
        new ReplicationHold.OfHighWatermark(
            topic, partition, now.leaderEpoch(), endOffset, new AtomicInteger()),
        "the leader of %s-%d does not hear how far a follower is".formatted(topic, partition));
  }

  /**
   * The controller hears of no ISR that a leader proposes: a follower that lags stays in it, one
   * that has caught up stays out. Leaders try again and again, and each try counts. The controller
   * still takes out a broker that has ended.
   */
  public Fault holdIsrChanges() {
    return begin(
        new ReplicationHold.OfIsrChanges(new AtomicInteger()),
        "a change of an ISR does not reach the controller");
  }

  private Fault begin(ReplicationHold hold, String what) {
    cluster.run(() -> disruptions.begin(hold));
    return new Fault(
        cluster, what, hold.times()::get, () -> cluster.run(() -> disruptions.end(hold)));
  }
}
