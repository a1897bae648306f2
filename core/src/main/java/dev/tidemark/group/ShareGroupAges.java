package dev.tidemark.group;

import dev.tidemark.env.Clock;
import dev.tidemark.protocol.field.PrivateField;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.group.generated.ShareGroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.ShareGroupStatePartitionMetadataKey;
import org.jspecify.annotations.Nullable;

/**
 * When each share group last changed, as it does when a member leaves. Kafka never expires share
 * groups and stores no such time, so it is added to their records.
 */
final class ShareGroupAges {
  private final Clock clock;

  /** Concurrent, since a {@link Detour} writes and loads records too. */
  private final Map<String, Long> changedAtMs = new ConcurrentHashMap<>();

  ShareGroupAges(Clock clock) {
    this.clock = clock;
  }

  /**
   * Call for each record that is loaded or about to be written. One without a time, as from 0.4.0,
   * gets the current time.
   */
  void onRecord(CoordinatorRecord record) {
    String group = groupOf(record.key());
    if (group == null) {
      return;
    }
    if (record.value() == null) {
      changedAtMs.remove(group);
      return;
    }
    ApiMessage value = record.value().message();
    if (!PrivateField.CHANGED_AT.isIn(value)) {
      PrivateField.CHANGED_AT.putLong(value, clock.clusterMs());
    }
    changedAtMs.put(group, PrivateField.CHANGED_AT.longIn(value, Long.MAX_VALUE));
  }

  private static @Nullable String groupOf(ApiMessage key) {
    return switch (key) {
      case ShareGroupMetadataKey group -> group.groupId();
      case ShareGroupStatePartitionMetadataKey partitions -> partitions.groupId();
      default -> null;
    };
  }

  /** The groups that have not changed for this long. Some may still have members. */
  List<String> olderThan(long ageMs) {
    long limitMs = clock.expiryMs() - ageMs;
    return changedAtMs.entrySet().stream()
        .filter(group -> group.getValue() < limitMs)
        .map(Map.Entry::getKey)
        .sorted()
        .toList();
  }

  void forgetGroups(Predicate<String> groups) {
    changedAtMs.keySet().removeIf(groups);
  }
}
