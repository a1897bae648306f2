package dev.tidemark.partition.request;

import dev.tidemark.partition.Partitions;
import dev.tidemark.replica.PartitionReplica;
import java.util.Comparator;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * Where a consumer reads in one partition.
 *
 * @param leaderEpoch the leader epoch that the consumer knows, or -1
 * @param lastFetchedEpoch the epoch of the last record that it fetched, or -1
 */
public record PartitionFetch(
    Key key, long fetchOffset, int leaderEpoch, int lastFetchedEpoch, int maxBytes) {
  /** A partition by topic name, or by topic id if the name is null. */
  public record Key(@Nullable String topic, Uuid topicId, int partition)
      implements Comparable<Key> {
    private static final Comparator<Key> ORDER =
        Comparator.comparingInt(Key::partition)
            .thenComparing(Key::topicId)
            .thenComparing(Key::topic, Comparator.nullsFirst(Comparator.naturalOrder()));

    /**
     * Keys are comparable so that a hash map stays fast even if a client sends keys with colliding
     * hashes.
     */
    @Override
    public int compareTo(Key other) {
      return ORDER.compare(this, other);
    }

    @Nullable PartitionReplica roleIn(Partitions partitions) {
      return topic == null
          ? partitions.role(topicId, partition)
          : partitions.role(topic, partition);
    }
  }
}
