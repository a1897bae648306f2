package dev.tidemark.testkit.spi;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One broker's view of a partition.
 *
 * @param assigned the assigned replicas
 * @param eligible the eligible leader replicas (ELR)
 * @param electedLeader the leader in the metadata, running or not; -1 if there is none
 * @param replica the local replica; null if there is none
 */
public record KnownPartition(
    List<Integer> assigned, List<Integer> eligible, int electedLeader, @Nullable Replica replica) {
  /**
   * The replica on that broker.
   *
   * @param leads whether it currently serves as the leader
   * @param inSync the ISR according to the leader; empty on a follower
   * @param logEndOffset exclusive
   * @param highWatermark exclusive
   */
  public record Replica(
      boolean leads,
      int leaderEpoch,
      List<Integer> inSync,
      long logEndOffset,
      long highWatermark) {}
}
