package dev.tidemark.replica.stats;

import dev.tidemark.log.common.LogId;

/** Receives measurements from all replicas of a shard, on that shard. */
public interface ReplicaEvents {
  ReplicaEvents NONE = new ReplicaEvents() {};

  /** The high watermark has passed a batch; {@code nowNs} is on the replica clock. */
  default void onCommitted(long latencyNs, long nowNs) {}

  /** A follower has removed offsets that the leader of {@code leaderEpoch} lacks. */
  default void onTruncated(LogId id, int leaderEpoch, long startOffset, long endOffsetExclusive) {}
}
