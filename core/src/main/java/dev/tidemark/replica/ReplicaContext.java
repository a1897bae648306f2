package dev.tidemark.replica;

import dev.tidemark.env.Background;
import dev.tidemark.env.Clock;
import dev.tidemark.env.Timers;

/**
 * What the replicas of a shard share: who they are and the ports they call.
 *
 * @param brokerId the broker they live on
 * @param clock asked by the roles only; the rules are told the time
 * @param contacts when followers fetched last
 * @param lostTailMaxBytes {@code tidemark.lost.tail.max.bytes}: so much of what truncations remove
 *     is kept for each partition
 */
public record ReplicaContext(
    int brokerId,
    Background background,
    Timers timers,
    Clock clock,
    IsrProposals proposals,
    BrokerRegistry brokers,
    Checkpoints checkpoints,
    LagRule lag,
    FollowerContacts contacts,
    long lostTailMaxBytes,
    ReplicaRepairs repairs) {
  /** A context in which no replica is compared or withdrawn. */
  public ReplicaContext(
      int brokerId,
      Background background,
      Timers timers,
      Clock clock,
      IsrProposals proposals,
      BrokerRegistry brokers,
      Checkpoints checkpoints,
      LagRule lag,
      FollowerContacts contacts,
      long lostTailMaxBytes) {
    this(
        brokerId,
        background,
        timers,
        clock,
        proposals,
        brokers,
        checkpoints,
        lag,
        contacts,
        lostTailMaxBytes,
        ReplicaRepairs.NONE);
  }
}
