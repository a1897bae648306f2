package dev.tidemark.replica;

import dev.tidemark.env.Background;
import dev.tidemark.env.Clock;
import dev.tidemark.env.Timers;
import dev.tidemark.replica.isr.BrokerRegistry;
import dev.tidemark.replica.isr.FollowerContacts;
import dev.tidemark.replica.isr.IsrProposals;
import dev.tidemark.replica.isr.LagRule;

/**
 * The identity, ports and config that the replicas of a shard share.
 *
 * @param brokerId the local broker
 * @param clock read only by the roles, which pass the time to the rules
 * @param contacts when followers last fetched
 * @param lostTailMaxBytes {@code tidemark.lost.tail.max.bytes}: how many truncated bytes are kept
 *     per partition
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
    ReplicaRepairs repairs,
    WriteBack writeBack,
    CutHold cutHold) {
  /** A context in which no replica is compared, withdrawn or flushed early. */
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
        ReplicaRepairs.NONE,
        new WriteBack(0, clock),
        new CutHold());
  }
}
