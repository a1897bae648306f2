package dev.tidemark.server.contract;

import java.util.List;

/**
 * A partition's metadata.
 *
 * @param leader -1 if the partition has no leader
 * @param adding the replicas that a reassignment is adding
 */
public record PartitionFacts(
    int partition,
    int leader,
    int leaderEpoch,
    List<Integer> replicas,
    List<Integer> isr,
    List<Integer> adding) {
  /** The number of replicas, excluding those that a reassignment is still adding. */
  public int replicationFactor() {
    return Math.max(1, replicas.size() - adding.size());
  }
}
