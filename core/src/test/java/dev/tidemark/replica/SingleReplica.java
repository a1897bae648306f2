package dev.tidemark.replica;

import dev.tidemark.env.Background;
import dev.tidemark.env.Clock;
import dev.tidemark.env.Timers;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.replica.isr.BrokerRegistry;
import dev.tidemark.replica.isr.CommittedPartition;
import dev.tidemark.replica.isr.FollowerContacts;
import dev.tidemark.replica.isr.LagRule;
import java.util.List;

/** The context of a replica under test that has no followers and no controller. */
public final class SingleReplica {
  private static final BrokerRegistry NOBODY_ELSE =
      new BrokerRegistry() {
        @Override
        public boolean isEligible(int brokerId, long brokerEpoch) {
          return false;
        }

        @Override
        public boolean isAlive(int brokerId) {
          return false;
        }

        @Override
        public long ownEpoch() {
          return -1;
        }
      };

  private SingleReplica() {}

  public static ReplicaContext context(
      int brokerId, Background background, Timers timers, Clock clock) {
    return new ReplicaContext(
        brokerId,
        background,
        timers,
        clock,
        (proposal, reply) -> {
          throw new AssertionError("A single replica proposes " + proposal);
        },
        NOBODY_ELSE,
        Checkpoints.NONE,
        LagRule.defaults(),
        new FollowerContacts(),
        0);
  }

  /** Leads a log as its only replica, starting from no known high watermark. */
  public static PartitionLeader leader(PartitionLog log, int leaderEpoch, ReplicaContext context) {
    List<Integer> self = List.of(context.brokerId());
    CommittedPartition committed =
        new CommittedPartition(context.brokerId(), leaderEpoch, 0, self, self);
    return new PartitionLeader(new ReplicaMarks(log), committed, 0, 1, null, context);
  }
}
