package dev.tidemark.testkit;

import java.util.List;

/**
 * A partition at one moment. Each broker is asked by itself, one after the other, so while records
 * are written the replicas are told a moment apart.
 *
 * @param leader the broker that serves as its leader; {@link #NOBODY} when there is none
 * @param leaderEpoch its epoch, -1 without a leader
 * @param assigned the brokers that are to have a replica
 * @param inSync the in-sync replicas (ISR) as the leader knows them; empty without a leader
 * @param eligible the eligible leader replicas (ELR): out of the ISR, and known to have all that is
 *     committed
 * @param replicas those on brokers that run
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
  /** Stands for the leader when there is none. */
  public static final int NOBODY = -1;

  /** Whether a broker serves as its leader. */
  public boolean hasLeader() {
    return leader != NOBODY;
  }

  /** The brokers that have a replica and do not lead, whether they run or not. */
  public List<Integer> followers() {
    return assigned.stream().filter(broker -> broker != leader).toList();
  }

  /** Whether all assigned replicas are in sync. */
  public boolean isWhole() {
    return hasLeader() && inSync.containsAll(assigned);
  }

  /** Whether the leader has records that no other replica has: they would be lost with it. */
  public boolean isLeaderAhead() {
    return hasLeader()
        && replicas.stream()
            .filter(replica -> replica.brokerId() != leader)
            .allMatch(replica -> replica.logEndOffset() < replica(leader).logEndOffset());
  }

  /** Whether all replicas have all records, and the leader has not committed the last of them. */
  public boolean isCopiedButUncommitted() {
    return hasLeader()
        && !isCommitted()
        && replicas.size() == assigned.size()
        && replicas.stream()
            .allMatch(replica -> replica.logEndOffset() == replica(leader).logEndOffset());
  }

  /** Whether the leader has committed all that it has; followers may not know it yet. */
  public boolean isCommitted() {
    return hasLeader() && replica(leader).highWatermark() == replica(leader).logEndOffset();
  }

  /** Whether all replicas have all records, and know them to be committed. */
  public boolean isReplicated() {
    return isWhole()
        && replicas.size() == assigned.size()
        && replicas.stream()
            .allMatch(replica -> replica.highWatermark() == replica(leader).logEndOffset());
  }

  /**
   * The replica on a broker.
   *
   * @throws IllegalArgumentException if there is none, or its broker does not run
   */
  public ReplicaState replica(int brokerId) {
    return replicas.stream()
        .filter(replica -> replica.brokerId() == brokerId)
        .findFirst()
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    "broker %d has no replica of %s-%d that runs; there are those of %s"
                        .formatted(
                            brokerId,
                            topic,
                            partition,
                            replicas.stream().map(ReplicaState::brokerId).toList())));
  }
}
