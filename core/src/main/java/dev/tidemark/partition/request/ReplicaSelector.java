package dev.tidemark.partition.request;

import dev.tidemark.replica.PartitionLeader;

/** Selects a consumer's preferred read replica ({@code replica.selector.class}, KIP-392). */
@FunctionalInterface
public interface ReplicaSelector {
  /** Always the leader. */
  ReplicaSelector LEADER = (leader, offset, rack) -> ReplicaSelector.HERE;

  int HERE = -1;

  /**
   * The in-sync follower from which a consumer in {@code rack} should read at {@code offset}, or
   * {@link #HERE}.
   *
   * @param rack not empty
   */
  int choose(PartitionLeader leader, long offset, String rack);
}
