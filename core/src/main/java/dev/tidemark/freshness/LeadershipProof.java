package dev.tidemark.freshness;

import java.util.function.Consumer;

/** The two ways in which a broker knows that no other broker has taken over its partitions. */
public interface LeadershipProof {
  boolean holdsLease();

  /** Whether a read needs a confirmation round, given whether it {@code asked} for one. */
  boolean needsRound(boolean asked);

  /**
   * Calls back with true once the broker has applied all metadata committed before this call, or
   * with false if the round failed. Replaces a callback of {@code owner} whose round has not begun.
   */
  void startRound(Object owner, Consumer<Boolean> done);
}
