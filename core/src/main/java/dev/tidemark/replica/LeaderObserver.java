package dev.tidemark.replica;

import dev.tidemark.replica.isr.ReplicaRounds;

/**
 * Observes a partition leader while registered. It is called on the partition's shard, inside the
 * operation that caused the change, so it should only record the change and act on it later.
 */
public interface LeaderObserver {
  /** Records were appended. */
  void onLogEnd(PartitionLeader partition);

  /** The high watermark has moved. */
  void onHighWatermark(PartitionLeader partition);

  /**
   * The log start offset of the leader or a follower has moved, or the set of replicas that count
   * for {@link PartitionLeader#lowWatermark} has changed.
   */
  void onLowWatermark(PartitionLeader partition);

  /** The role has ended, or continues in a new leader epoch. */
  void onLeadershipChanged(PartitionLeader partition);

  /** A follower's log has matched the leader's for the first time in this leader epoch. */
  default void onFirstFetch() {}

  /** A follower needs a Fetch response for the partition, even if nothing has changed. */
  default void onResponseRequested(int followerId) {}

  /** For a follower's fetch session: the last round that it has confirmed in a leader epoch. */
  default long confirmedRound(int followerId, int leaderEpoch) {
    return ReplicaRounds.NONE;
  }

  /**
   * For an observer that fills the log from a source: no record at or above this offset has caused
   * the source to compact away a record that the log lacks.
   */
  default long sourceHorizon() {
    return 0;
  }

  /**
   * For an observer that fills the log from a source: the source's leader epoch if the log has all
   * that it last reported as committed, otherwise -1.
   */
  default int caughtUpEpoch() {
    return -1;
  }
}
