package dev.tidemark.testkit;

import dev.tidemark.testkit.spi.ReplicationHold;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Holds high watermarks and ISR changes while followers keep replicating records.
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
   * Holds the leader's high watermark. Followers still fetch new records, up to {@code
   * replica.fetch.max.bytes} (1 MiB), but the leader does not see their fetch offsets advance. So
   * consumers do not see the records, and {@code acks=all} waits. The followers appear to lag, and
   * leave the ISR after {@code replica.lag.time.max.ms} (30 s). The hold does not apply to a later
   * leader.
   *
   * @throws IllegalStateException if no follower is in sync
   */
  public Fault holdHighWatermark(String topic, int partition) {
    PartitionState state = cluster.state(topic, partition);
    if (state.inSync().size() < 2) {
      throw new IllegalStateException(
          "%s-%d has no in-sync follower for its high watermark to wait for; give it two replicas or more, and await PartitionState::isWhole"
              .formatted(topic, partition));
    }
    long endOffset = state.replica(state.leader()).logEndOffset();
    return inject(
        new ReplicationHold.OfHighWatermark(
            topic, partition, state.leaderEpoch(), endOffset, new AtomicInteger()),
        "a follower's fetch offset does not reach the leader of %s-%d".formatted(topic, partition));
  }

  /**
   * Keeps leaders' ISR changes from reaching the controller: a lagging follower stays in the ISR,
   * and a caught-up one stays out. Leaders keep retrying, and {@link Fault#times} counts each
   * attempt. The controller still removes a stopped broker from the ISR.
   */
  public Fault holdIsrChanges() {
    return inject(
        new ReplicationHold.OfIsrChanges(new AtomicInteger()),
        "an ISR change does not reach the controller");
  }

  private Fault inject(ReplicationHold hold, String description) {
    cluster.run(() -> disruptions.add(hold));
    return new Fault(
        cluster, description, hold.times()::get, () -> cluster.run(() -> disruptions.remove(hold)));
  }
}
