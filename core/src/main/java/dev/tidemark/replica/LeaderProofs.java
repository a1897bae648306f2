package dev.tidemark.replica;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a leader may serve clients. With the broker's lease it may. Without it, the
 * replicas that a commit needs must confirm a {@linkplain ReplicaRounds round}. See
 * docs/internals/decisions/0046-the-lease-is-a-shortcut.md. Owned by the data shard.
 */
public interface LeaderProofs {
  /** For leaders that nobody can replace. */
  LeaderProofs NOT_NEEDED =
      new LeaderProofs() {
        @Override
        public boolean holdsLease() {
          return true;
        }

        @Override
        public boolean isStrict() {
          return true;
        }

        @Override
        public boolean mayServe(PartitionLeader leader) {
          return true;
        }

        @Override
        public boolean awaitProof(PartitionLeader leader, Round round, Consumer<Boolean> done) {
          return false;
        }

        @Override
        public void whenStored(
            PartitionLeader leader,
            long endOffsetExclusive,
            AtomicBoolean usesLease,
            WaitingAcknowledgement done) {
          leader.whenStored(endOffsetExclusive, done);
        }
      };

  /** Which round can take the place of the lease. */
  enum Round {
    /** Enough for a write, whose commit is the real proof, and for reading committed records. */
    RECENT,
    /** Starts after the call, and so proves that no successor has served before the call. */
    NEW
  }

  boolean holdsLease();

  /** Whether only the lease counts. Requests then wait for it before they reach a leader. */
  boolean isStrict();

  /** Whether the lease is held or a {@link Round#RECENT} round is confirmed. */
  boolean mayServe(PartitionLeader leader);

  /**
   * Starts to wait for the lease or a round, unless {@link #mayServe} already gives the result.
   *
   * @param done receives the result in a later event, after earlier waits for the same leader
   * @return whether {@code done} will be called
   */
  boolean awaitProof(PartitionLeader leader, Round round, Consumer<Boolean> done);

  /**
   * Completes an acks=1 write once the leader has stored it under the lease, or else once it
   * commits.
   *
   * @param usesLease set if the response may be sent only while the lease is held
   */
  void whenStored(
      PartitionLeader leader,
      long endOffsetExclusive,
      AtomicBoolean usesLease,
      WaitingAcknowledgement done);

  /**
   * Reports, at once or later, whether the lease or a {@link Round#NEW} round proves the leader.
   */
  default void prove(@Nullable PartitionLeader leader, Consumer<Boolean> done) {
    if (leader == null) {
      done.accept(holdsLease());
    } else if (!awaitProof(leader, Round.NEW, done)) {
      done.accept(mayServe(leader));
    }
  }
}
