package dev.tidemark.replica.isr;

import dev.tidemark.protocol.TopicLink;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A partition's state in the committed metadata.
 *
 * @param leaderId -1 without a leader
 * @param leaderEpoch increases with every election
 * @param partitionEpoch increases with every change of this state (KIP-704); an ISR change is a
 *     compare-and-set on it
 * @param replicas the assigned brokers
 * @param isr the in-sync replicas, including the leader
 * @param elr the eligible leader replicas
 * @param minIsrCap the upper bound of the effective min ISR
 * @param quorum null under the ISR rule
 * @param link the topic's part in a link, which changes only with the leader epoch
 */
public record CommittedPartition(
    int leaderId,
    int leaderEpoch,
    int partitionEpoch,
    List<Integer> replicas,
    List<Integer> isr,
    List<Integer> elr,
    int minIsrCap,
    @Nullable Quorum quorum,
    TopicLink link) {

  /**
   * The settings of quorum commit, which change only with the leader epoch.
   *
   * @param slack how many members of ISR and ELR may lack a committed record
   * @param draining whether the ISR rule must hold as well
   */
  public record Quorum(int slack, boolean draining) {}

  /** A partition under the ISR rule, without an ELR. */
  public CommittedPartition(
      int leaderId,
      int leaderEpoch,
      int partitionEpoch,
      List<Integer> replicas,
      List<Integer> isr,
      int minIsrCap) {
    this(
        leaderId,
        leaderEpoch,
        partitionEpoch,
        replicas,
        isr,
        List.of(),
        minIsrCap,
        null,
        TopicLink.NONE);
  }

  /** A partition to which no replica is being added. */
  public CommittedPartition(
      int leaderId,
      int leaderEpoch,
      int partitionEpoch,
      List<Integer> replicas,
      List<Integer> isr) {
    this(leaderId, leaderEpoch, partitionEpoch, replicas, isr, replicas.size());
  }

  public CommittedPartition {
    replicas = List.copyOf(replicas);
    isr = List.copyOf(isr);
  }
}
