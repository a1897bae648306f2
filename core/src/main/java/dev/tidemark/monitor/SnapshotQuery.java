package dev.tidemark.monitor;

import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Selects the contents of a {@link ReplicationSnapshot}.
 *
 * @param partitions null for all
 * @param after the last replica of the previous page, or null. Later pages hold replicas only
 * @param eventsSinceMs the time of the oldest event to include, on the broker's wall clock
 * @param groups whether to include consumer groups
 * @param troubledOnly whether to list only the replicas that lead a partition with a stalled high
 *     watermark, a lagging follower, an open transaction or frequent elections, and those with a
 *     problem of tiered storage. Earlier releases list all
 */
public record SnapshotQuery(
    @Nullable List<TopicPartition> partitions,
    @Nullable TopicPartition after,
    long eventsSinceMs,
    boolean groups,
    boolean troubledOnly) {
  /** All replicas and events, without groups. */
  public static final SnapshotQuery ALL = new SnapshotQuery(null, null, 0, false);

  /** What a diagnosis needs, which in a healthy cluster does not grow with the partitions. */
  public static final SnapshotQuery TROUBLED = new SnapshotQuery(null, null, 0, false, true);

  public SnapshotQuery(
      @Nullable List<TopicPartition> partitions,
      @Nullable TopicPartition after,
      long eventsSinceMs,
      boolean groups) {
    this(partitions, after, eventsSinceMs, groups, false);
  }

  /** Returns the query for the page that follows {@code page}. */
  public SnapshotQuery next(ReplicationSnapshot page) {
    return new SnapshotQuery(
        partitions,
        page.replicas().get(page.replicas().size() - 1).topicPartition(),
        Long.MAX_VALUE,
        false,
        troubledOnly);
  }
}
