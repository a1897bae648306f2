package dev.tidemark.replica;

import dev.tidemark.log.common.LogId;
import dev.tidemark.replica.isr.FollowerProof;
import java.util.function.BooleanSupplier;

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

  /** Whether this broker's replica is in the ISR or ELR, according to the local metadata. */
  default boolean isElectable(LogId id) {
    return true;
  }

  /**
   * Has the leader read its batches for the offsets of the follower's log, and runs {@code
   * onIntact} once none is damaged. Keeps trying for as long as {@code isWanted}.
   */
  default void checkSource(
      PartitionFollower follower, BooleanSupplier isWanted, Runnable onIntact) {
    onIntact.run();
  }

  /**
   * Compares the log of a follower that could otherwise join the ISR, unless a comparison is in
   * progress. A match leads to {@link PartitionLeader#onProven} in a later event.
   *
   * @return false if comparisons are disabled
   */
  default boolean compareBeforeJoining(PartitionLeader leader, FollowerProof follower) {
    return false;
  }

  /**
   * A follower reports a higher log start offset than its leader's. Called before that Fetch can
   * add it to the ISR.
   */
  default void onHigherStart(PartitionLeader leader, FollowerProof follower) {}

  /** An attempt to save a lost tail has found too little free space, and will be repeated. */
  default void onLostTailWaits(LogId id, long neededBytes) {}

  /** The replica has appended batches. */
  default void onAppended(PartitionReplica replica) {}

  /** The replica has appended another {@code tidemark.log.writeback.bytes}. */
  default void onGrown(PartitionReplica replica) {}
}
