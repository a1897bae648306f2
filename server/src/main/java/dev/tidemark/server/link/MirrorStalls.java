package dev.tidemark.server.link;

import static dev.tidemark.server.link.GroupOffsets.filter;
import static dev.tidemark.server.link.GroupOffsets.groupsOf;

import dev.tidemark.link.MirrorPosition;
import dev.tidemark.link.MirrorStatus;
import dev.tidemark.link.OffsetSync;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/** Finds the mirrors that keep failing, and those in which a transaction does not end. */
final class MirrorStalls {
  /** Outlasts an election in either cluster. */
  static final long STUCK_MS = MirrorStatus.LAGGING_MS;

  /** Kafka's default of {@code transaction.max.timeout.ms}, and time to abort. */
  static final long HANGING_MS = 16 * 60_000;

  private final Map<TopicPartition, Stall> failures = new HashMap<>();
  private final Map<TopicPartition, Stall> transactions = new HashMap<>();
  private final Set<TopicPartition> stuck = new LinkedHashSet<>();
  private final List<String> hanging = new ArrayList<>();

  private record Stall(long offset, long sinceMs) {}

  /** Takes the state of all running mirrors. Those without a leader count as {@code failing}. */
  void observe(
      Map<TopicPartition, MirrorPosition> positions, Set<TopicPartition> failing, long nowMs) {
    failures.keySet().retainAll(positions.keySet());
    transactions.keySet().retainAll(positions.keySet());
    stuck.clear();
    hanging.clear();
    positions.forEach(
        (partition, position) -> {
          boolean isCurrent = position.lagMs() >= 0 && position.lagMs() < STUCK_MS;
          if (failing.contains(partition)) {
            if (stalledMs(failures, partition, position.highWatermark(), nowMs) >= STUCK_MS) {
              stuck.add(partition);
            }
          } else if (isCurrent) {
            failures.remove(partition);
          }
          if (isCurrent
              && position.lastStableOffset() < position.highWatermark()
              && stalledMs(transactions, partition, position.lastStableOffset(), nowMs)
                  >= HANGING_MS) {
            hanging.add(
                "%s has a hanging transaction from offset %d on, which prevents a planned promotion. Abort it at the source; see docs/migrate.md#hanging-transactions."
                    .formatted(partition, position.lastStableOffset()));
          }
        });
  }

  private static long stalledMs(
      Map<TopicPartition, Stall> stalls, TopicPartition partition, long offset, long nowMs) {
    return nowMs
        - stalls.merge(
                partition,
                new Stall(offset, nowMs),
                (old, next) -> old.offset == offset ? old : next)
            .sinceMs;
  }

  List<TopicPartition> stuck() {
    return List.copyOf(stuck);
  }

  /** One problem for each hanging transaction. */
  List<String> hanging() {
    return List.copyOf(hanging);
  }

  /** The groups that read a stuck topic, or own it as a Streams application owns its changelogs. */
  Set<String> dependentGroups(Map<OffsetSync.Key, OffsetAndMetadata> offsets) {
    Set<String> topics = stuck.stream().map(TopicPartition::topic).collect(Collectors.toSet());
    Set<String> groups = groupsOf(offsets);
    groups.removeIf(group -> topics.stream().noneMatch(topic -> topic.startsWith(group + "-")));
    groups.addAll(groupsOf(filter(offsets, key -> topics.contains(key.partition().topic()))));
    return groups;
  }
}
