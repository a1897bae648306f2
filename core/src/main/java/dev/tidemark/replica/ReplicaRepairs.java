package dev.tidemark.replica;

import dev.tidemark.log.LogId;

/**
 * Handles replicas whose logs may differ. Called on the replica's shard; the methods return
 * immediately.
 */
public interface ReplicaRepairs {
  /** For replicas without a controller or peers. */
  ReplicaRepairs NONE = new ReplicaRepairs() {};

  /**
   * Sends the controller one request to remove this broker's replica from ISR and ELR, and to end
   * {@code leaderEpoch}. The request may fail; the metadata shows whether it succeeded.
   */
  default void withdraw(LogId id, int leaderEpoch) {}

  /**
   * Compares the log of a follower that could otherwise join the ISR, unless a comparison is in
   * progress. A match leads to {@link PartitionLeader#onProven} in a later event.
   *
   * @return false if comparisons are disabled
   */
  default boolean compareBeforeJoining(PartitionLeader leader, FollowerProof follower) {
    return false;
  }
}
