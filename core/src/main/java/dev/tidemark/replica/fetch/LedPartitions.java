package dev.tidemark.replica.fetch;

import dev.tidemark.replica.PartitionLeader;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Looks up a shard's partition leaders for follower fetches. */
public interface LedPartitions {
  /** The partition's leader role, or null if this shard does not lead it. */
  @Nullable PartitionLeader find(Uuid topicId, int partition);

  /** The error for a follower with this leader epoch when {@link #find} returns null. */
  Errors missing(Uuid topicId, int partition, int leaderEpoch);
}
