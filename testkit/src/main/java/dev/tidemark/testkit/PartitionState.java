package dev.tidemark.testkit;

import java.util.List;

/**
 * A snapshot of a partition. The brokers are queried one after another, so during writes the
 * replicas' states are from slightly different times.
 *
 * @param leader the broker that serves as leader; {@link #NOBODY} if there is none
 * @param leaderEpoch the leader's epoch; -1 without a leader
 * @param assigned the assigned replicas
 * @param inSync the in-sync replicas (ISR) according to the leader; empty without a leader
 * @param eligible the eligible leader replicas (ELR): outside the ISR, but known to have all
 *     committed records
 * @param replicas the replicas on running brokers
 */
public record PartitionState(
    String topic,
    int partition,
    int leader,
    int leaderEpoch,
    List<Integer> assigned,
    List<Integer> inSync,
    List<Integer> eligible,
    List<ReplicaState> replicas) {
  /** The value of {@code leader} when there is none. */
  public static final int NOBODY = -1;

  /** Whether a broker serves as its leader. */
  public boolean hasLeader() {
    return leader != NOBODY;
  }

  /** Returns the assigned replicas other than the leader, running or not. */
  public List<Integer> followers() {
    return assigned.stream().filter(broker -> broker != leader).toList();
  }

  /** Whether all assigned replicas are in sync. */
  public boolean isWhole() {
    return hasLeader() && inSync.containsAll(assigned);
  }

  /** Whether the leader has records that no other running replica has. */
  public boolean isLeaderAhead() {
    return hasLeader()
        && replicas.stream()
            .filter(replica -> replica.brokerId() != leader)
            .allMatch(replica -> replica.logEndOffset() < replica(leader).logEndOffset());
  }

  /** Whether all replicas have all records, but the leader has not committed all of them yet. */
  public boolean isCopiedButUncommitted() {
    return hasLeader()
        && !isCommitted()
        && replicas.size() == assigned.size()
        && replicas.stream()
            .allMatch(replica -> replica.logEndOffset() == replica(leader).logEndOffset());
  }

  /**
   * Whether the leader's high watermark has reached its log end offset. The followers' high
   * watermarks may still be lower.
   */
  public boolean isCommitted() {
    return hasLeader() && replica(leader).highWatermark() == replica(leader).logEndOffset();
  }

  /**
   * Whether all replicas are in sync, and their high watermarks have reached the leader's log end
   * offset.
   */
  public boolean isReplicated() {
    return isWhole()
        && replicas.size() == assigned.size()
        && replicas.stream()
            .allMatch(replica -> replica.highWatermark() == replica(leader).logEndOffset());
  }

  /**
   * Returns the replica on a broker.
   *
   * @throws IllegalArgumentException if there is none, or the broker is not running
   */
  public ReplicaState replica(int brokerId) {
    return replicas.stream()
        .filter(replica -> replica.brokerId() == brokerId)
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "broker %d has no running replica of %s-%d; the running replicas are on %s"
                    .formatted(
                        brokerId,
                        topic,
                        partition,
                        replicas.stream().map(ReplicaState::brokerId).toList())));
  }
}
