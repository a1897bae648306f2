package dev.tidemark.cli.backup.save;

import dev.tidemark.cli.backup.store.SavedTopic;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * The state of the cluster up to which the copies have been brought.
 *
 * @param timeMs the wall time at which it was taken
 * @param noCutReason why it is not one instant, as a clause; null if it is
 * @param partitions the number of partitions that each saved topic had, by name
 * @param offsets the groups' offsets by topic
 * @param committedProducers see {@link SavedTopic.Partition}
 */
record Snapshot(
    long timeMs,
    @Nullable String noCutReason,
    Map<String, Integer> partitions,
    Map<String, List<SavedTopic.GroupOffset>> offsets,
    Map<TopicPartition, List<Long>> committedProducers) {
  /** For a copy that ends before this state. Its open transactions may be earlier ones. */
  Snapshot forOlderCopy(long copiedMs) {
    return new Snapshot(copiedMs, noCutReason, partitions, offsets, Map.of());
  }
}
