package dev.tidemark.freshness;

import java.util.function.Consumer;

/**
 * The two proofs that no other broker has taken over this broker's partitions: the lease and a
 * confirmation round.
 */
public interface LeadershipProof {
  boolean holdsLease();

  /** Whether a read needs a confirmation round, given whether it {@code requested} one. */
  boolean needsRound(boolean requested);

  /**
   * Calls back with true once the broker has applied all metadata committed before this call, or
   * with false if the round failed. Replaces a callback of {@code owner} whose round has not
   * started.
   */
  void startRound(Object owner, Consumer<Boolean> done);
}
