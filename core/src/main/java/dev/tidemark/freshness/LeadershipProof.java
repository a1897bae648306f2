package dev.tidemark.freshness;

import java.util.function.Consumer;

/**
 * Proves by a confirmation round with the controller that no other broker has taken over this
 * broker's partitions.
 */
public interface LeadershipProof {

  /** Whether a read needs a confirmation round, given whether it {@code requested} one. */
  boolean needsRound(boolean requested);

  /**
   * Starts a confirmation round. Calls back with true once the broker has applied all metadata
   * committed before this call, or with false if the round failed. If {@code owner} is already
   * waiting for a round that has not started, its earlier callback is replaced.
   */
  void startRound(Object owner, Consumer<Boolean> done);
}
