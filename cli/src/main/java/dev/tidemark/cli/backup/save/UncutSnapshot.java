package dev.tidemark.cli.backup.save;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.backup.store.SavedTopic;
import dev.tidemark.cli.backup.transfer.ClusterAccess;
import dev.tidemark.cli.backup.transfer.ClusterException;
import dev.tidemark.server.link.TopicFacts;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/**
 * Ends a backup that has no cut. It reads the positions before the records that they refer to, all
 * in one short pass, so that an application repeats some work after a restore rather than skips it.
 */
final class UncutSnapshot {
  private UncutSnapshot() {}

  static Snapshot take(ClusterAccess cluster, ClusterCopy copy, String reason)
      throws IOException, ClusterException, InterruptedException {
    copy.catchUp();
    long timeMs = System.currentTimeMillis();
    List<TopicFacts> topics = copy.readable().stream().map(TopicCopy::topic).toList();
    Set<String> names = copy.topicIds().keySet();
    // Kafka Connect keeps its positions in a compacted topic.
    Set<String> compacted =
        copy.readable().stream()
            .filter(TopicCopy::isCompacted)
            .map(one -> one.topic().name())
            .collect(Collectors.toSet());
    MetadataBackup state = new MetadataBackup(cluster);
    Map<String, List<SavedTopic.GroupOffset>> offsets;
    Map<TopicPartition, LogRanges.Range> ranges;
    try (LogRanges logs = new LogRanges(cluster, topics)) {
      Map<TopicPartition, Long> starts = logs.starts();
      offsets = cluster.retries.call("read the groups' offsets", () -> state.offsets(names));
      ranges = logs.afterTransactions(starts, compacted);
    }
    copy.catchUp(ranges, true);
    Map<String, Integer> partitions = new HashMap<>();
    for (TopicCopy topic : copy.readable()) {
      partitions.put(topic.topic().name(), topic.topic().partitions());
      for (TopicPartition id : topic.topic().topicPartitions()) {
        LogRanges.Range range = requireNonNull(ranges.get(id));
        if (topic.partition(id.partition(), range).startOffset() > range.startOffset()) {
          System.err.printf(
              "Warning: records of %s were deleted before they could be copied, so the backup has only later ones, if any. Raise its retention or --rate.%n",
              id);
        }
      }
    }
    return new Snapshot(timeMs, reason, partitions, offsets, Map.of());
  }
}
