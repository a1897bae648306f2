package dev.tidemark.server.link;

import static dev.tidemark.server.link.GroupOffsets.filter;
import static dev.tidemark.server.link.GroupOffsets.groupsOf;

import dev.tidemark.link.MirrorPosition;
import dev.tidemark.link.MirrorStatus;
import dev.tidemark.link.OffsetSync;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/** Finds the mirrors that keep failing, and the groups that depend on a mirror. */
final class MirrorStalls {
  /** Outlasts an election in either cluster. */
  static final long STUCK_MS = MirrorStatus.LAGGING_MS;

  private final Map<TopicPartition, Stall> failures = new HashMap<>();

  private final Set<TopicPartition> stuck = new LinkedHashSet<>();

  private record Stall(long offset, long sinceMs) {}

  /** Takes the state of all running mirrors. Those without a leader count as {@code failing}. */
  void observe(
      Map<TopicPartition, MirrorPosition> positions, Set<TopicPartition> failing, long nowMs) {
    failures.keySet().retainAll(positions.keySet());

    stuck.clear();

    positions.forEach((partition, position) -> {
      boolean isCurrent = position.lagMs() >= 0 && position.lagMs() < STUCK_MS;
      if (failing.contains(partition)) {
        if (stalledMs(partition, position.highWatermark(), nowMs) >= STUCK_MS) {
          stuck.add(partition);
        }
      } else if (isCurrent) {
        failures.remove(partition);
      }
    });
  }

  private long stalledMs(TopicPartition partition, long offset, long nowMs) {
    return nowMs
        - failures.merge(
                partition,
                new Stall(offset, nowMs),
                (old, next) -> old.offset == offset ? old : next)
            .sinceMs;
  }

  List<TopicPartition> stuck() {
    return List.copyOf(stuck);
  }

  /** The groups that read or {@linkplain #owners own} the topic of one of these partitions. */
  static Set<String> dependentGroups(
      Collection<TopicPartition> partitions, Map<OffsetSync.Key, OffsetAndMetadata> offsets) {
    Set<String> topics = partitions.stream().map(TopicPartition::topic).collect(Collectors.toSet());
    Set<String> groups = owners(partitions, offsets);
    groups.addAll(groupsOf(filter(offsets, key -> topics.contains(key.partition().topic()))));
    return groups;
  }

  /**
   * The groups whose id starts a topic's name, as a Streams application's starts its changelogs'.
   */
  static Set<String> owners(
      Collection<TopicPartition> partitions, Map<OffsetSync.Key, OffsetAndMetadata> offsets) {
    Set<String> prefixes = new HashSet<>();
    for (TopicPartition partition : partitions) {
      String topic = partition.topic();
      for (int end = topic.indexOf('-'); end >= 0; end = topic.indexOf('-', end + 1)) {
        prefixes.add(topic.substring(0, end));
      }
    }
    Set<String> groups = groupsOf(offsets);
    groups.retainAll(prefixes);
    return groups;
  }
}
