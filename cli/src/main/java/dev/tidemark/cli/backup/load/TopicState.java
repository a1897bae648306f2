package dev.tidemark.cli.backup.load;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.backup.transfer.ClusterAccess;
import dev.tidemark.cli.backup.transfer.ClusterException;
import dev.tidemark.cli.backup.transfer.Leaders;
import dev.tidemark.cli.backup.transfer.OffsetKind;
import dev.tidemark.server.link.TopicFacts;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * What the cluster has under the name of a topic that is to be restored.
 *
 * @param existing null if there is no such topic
 * @param endOffsets the high watermarks of its partitions
 */
record TopicState(
    RestoredTopic topic, @Nullable TopicFacts existing, Map<TopicPartition, Long> endOffsets) {
  static List<TopicState> read(ClusterAccess cluster, Leaders leaders, List<RestoredTopic> topics)
      throws ClusterException, InterruptedException {
    List<String> names = topics.stream().map(RestoredTopic::name).toList();
    var existing = cluster.retries.call("describe the topics", () -> cluster.describe(names));
    Map<TopicPartition, Long> ends = new HashMap<>();
    cluster.retries.call(
        "read the offsets", () -> OffsetKind.HIGH_WATERMARK.read(leaders, existing.values(), ends));
    List<TopicState> states = new ArrayList<>();
    for (RestoredTopic topic : topics) {
      TopicFacts found = existing.get(topic.name());
      Map<TopicPartition, Long> own = new HashMap<>();
      if (found != null) {
        found.topicPartitions().forEach(one -> own.put(one, ends.getOrDefault(one, 0L)));
      }
      boolean isBegun = found != null && topic.isBegunIn(found);
      states.add(
          new TopicState(isBegun ? topic.continuing(requireNonNull(found)) : topic, found, own));
    }
    return states;
  }

  String name() {
    return topic.name();
  }

  boolean existsAnd(Predicate<TopicFacts> condition) {
    return existing != null && condition.test(existing);
  }

  /** Whether an interrupted restore of this copy has claimed it. */
  boolean isUnfinished() {
    return existsAnd(topic::isBegunIn);
  }

  /** Whether that restore had also set its configs and offsets, which precede the records. */
  boolean isPartlyLoaded() {
    return isUnfinished() && hasHadRecords();
  }

  /** Whether that restore has dealt with a config, so that another value is somebody's choice. */
  boolean hasSettled(String key) {
    return isPartlyLoaded()
        || (isUnfinished() && existsAnd(found -> found.explicitKeys().contains(key)));
  }

  boolean takesWrites() {
    return existsAnd(found -> TopicClaims.restoreIdOf(found).isEmpty());
  }

  boolean isInUse() {
    return takesWrites() && hasHadRecords();
  }

  private boolean hasHadRecords() {
    return endOffsets.values().stream().anyMatch(offset -> offset > 0);
  }

  /** Whether each partition ends at or after the end of its copy. */
  boolean reachesEnd() {
    return topic.partitions().stream()
        .allMatch(one -> endOffsets.getOrDefault(one, -1L) >= topic.copyOf(one).endOffset());
  }

  /** Those of the topics that an interrupted restore of them all may have opened already. */
  static List<TopicState> finishedAmong(List<TopicState> all) {
    if (all.stream().noneMatch(TopicState::isUnfinished)) {
      return List.of();
    }
    // Until a restore writes records, an empty topic may be one that it has yet to claim.
    boolean hasClaimedAll = all.stream().anyMatch(one -> one.isPartlyLoaded() || one.isInUse());
    return all.stream()
        .filter(one -> hasClaimedAll && one.takesWrites() && one.reachesEnd())
        .toList();
  }
}
