package dev.tidemark.group;

import dev.tidemark.env.Clock;
import dev.tidemark.protocol.field.PrivateField;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMetadataValue;
import org.apache.kafka.coordinator.group.generated.GroupMetadataValue;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;
import org.apache.kafka.coordinator.group.generated.ShareGroupMetadataValue;
import org.apache.kafka.coordinator.group.generated.ShareGroupStatePartitionMetadataValue;
import org.apache.kafka.coordinator.group.generated.StreamsGroupMetadataValue;
import org.jspecify.annotations.Nullable;

/**
 * When each group last committed an offset, or gained or lost a member. Kafka stores the latter
 * only for classic groups, so it is added to the other kinds' records. Owned by the data shard.
 */
final class GroupAges {
  private final Clock clock;
  private final Map<String, Long> usedAtMs = new HashMap<>();

  GroupAges(Clock clock) {
    this.clock = clock;
  }

  /** Call before a record is serialized, on any thread. */
  void stamp(ApiMessage value) {
    if ((value instanceof ConsumerGroupMetadataValue
            || value instanceof StreamsGroupMetadataValue
            || value instanceof ShareGroupMetadataValue
            || value instanceof ShareGroupStatePartitionMetadataValue)
        && !PrivateField.CHANGED_AT.isIn(value)) {
      PrivateField.CHANGED_AT.putLong(value, clock.clusterMs());
    }
  }

  /** Counts a record that was loaded or written. One without a time, as from 0.4.0, is new. */
  void onRecord(String group, @Nullable ApiMessage value) {
    if (value != null) {
      long atMs =
          switch (value) {
            case OffsetCommitValue offset -> offset.commitTimestamp();
            case GroupMetadataValue classic -> classic.currentStateTimestamp();
            default -> PrivateField.CHANGED_AT.longIn(value, clock.clusterMs());
          };
      usedAtMs.merge(group, atMs, Math::max);
    }
  }

  void forget(String group) {
    usedAtMs.remove(group);
  }

  /** The oldest first. Some may have members that have stayed for so long. */
  List<String> unusedFor(long ms) {
    long limitMs = clock.expiryMs() - ms;
    return usedAtMs.entrySet().stream()
        .filter(group -> group.getValue() < limitMs)
        .sorted(
            Map.Entry.<String, Long>comparingByValue().thenComparing(Map.Entry.comparingByKey()))
        .map(Map.Entry::getKey)
        .toList();
  }
}
