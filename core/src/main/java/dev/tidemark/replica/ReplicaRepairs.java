package dev.tidemark.replica;

import dev.tidemark.log.LogId;

/** How replicas deal with logs that may differ. Calls return at once, on the replica's shard. */
public interface ReplicaRepairs {
  /** For replicas without a controller or peers. */
  ReplicaRepairs NONE = new ReplicaRepairs() {};

  /**
   * Asks the controller once to take this broker's replica out of ISR and ELR, and to end {@code
   * leaderEpoch}. Not promised: that it happens. The metadata show whether it did.
   */
  default void withdraw(LogId id, int leaderEpoch) {}

  /**
   * Compares the log of a follower that could otherwise join the ISR, unless that is under way. A
   * match leads to {@link PartitionLeader#onProven} in a later event.
   *
   * @return false if comparisons are off
   */
  default boolean compareBeforeJoining(PartitionLeader leader, FollowerProof follower) {
    return false;
  }
}
