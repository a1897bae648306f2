package dev.tidemark.group;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import dev.tidemark.env.Clock;
import dev.tidemark.quota.ClientBudget;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.group.GroupCoordinatorRecordSerde;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.GroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;
import org.apache.kafka.coordinator.group.generated.ShareGroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.ShareGroupStatePartitionMetadataKey;
import org.apache.kafka.coordinator.group.generated.ShareGroupStatePartitionMetadataValue;
import org.apache.kafka.coordinator.group.generated.StreamsGroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.StreamsGroupTopologyKey;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Estimates the heap usage of this coordinator's groups from the records that it loads and writes,
 * and rejects new groups above a limit. Owned by the data shard.
 */
final class GroupHeapUsage {
  private static final Logger LOG = LoggerFactory.getLogger(GroupHeapUsage.class);
  private static final int GROUP_BYTES = 2_048;
  private static final int TOPIC_BYTES = 512;
  private static final int OFFSET_BYTES = 140;

  /** Includes the state that a share coordinator, here or elsewhere, keeps for the partition. */
  private static final int SHARE_PARTITION_BYTES = 1_024;

  /** The heap that a topology takes for each byte of its record. */
  private static final int TOPOLOGY_EXPANSION = 10;

  private static final long WARNING_INTERVAL_MS = 60_000;

  private final Clock clock;
  private final ClientBudget budget;
  private final AddedPartitions added;
  private final GroupAges ages;
  private final Map<String, Map<String, TopicOffsets>> groups = new HashMap<>();

  /** The size of a Streams group's topology, or of a share group's partitions. */
  private final Map<String, Long> extraBytes = new HashMap<>();

  private long nextWarningMs = Long.MIN_VALUE;

  /**
   * The offsets of one group in one topic. The estimate assumes that every offset's metadata is as
   * long as the longest.
   */
  private static final class TopicOffsets {
    private final BitSet partitions = new BitSet();
    private int metadataLength;

    long bytes() {
      return partitions.isEmpty()
          ? 0
          : TOPIC_BYTES + (long) partitions.cardinality() * (OFFSET_BYTES + metadataLength);
    }
  }

  GroupHeapUsage(Clock clock, long maxBytes, AddedPartitions added, GroupAges ages) {
    this.added = added;
    this.ages = ages;
    this.clock = clock;
    this.budget = new ClientBudget(maxBytes);
  }

  /** Returns Kafka's serde, extended to count every record and to fill in our private fields. */
  GroupCoordinatorRecordSerde countingSerde() {
    return new GroupCoordinatorRecordSerde() {
      @Override
      public byte[] serializeKey(CoordinatorRecord record) {
        if (record.value() != null) {
          ages.stamp(record.value().message());
        }
        Detour.onShard(() -> count(record));
        if (record.key() instanceof OffsetCommitKey key
            && record.value() != null
            && record.value().message() instanceof OffsetCommitValue value) {
          added.onWrite(key, value, record.value().version());
        }
        return super.serializeKey(record);
      }

      @Override
      public CoordinatorRecord deserialize(ByteBuffer key, @Nullable ByteBuffer value) {
        CoordinatorRecord record = super.deserialize(key, value);
        Detour.onShard(() -> {
          count(record);
          if (record.key() instanceof OffsetCommitKey offset
              && record.value() != null
              && record.value().message() instanceof OffsetCommitValue stored) {
            added.onLoaded(offset, stored);
          }
        });
        return record;
      }
    };
  }

  /**
   * Rejects a new group if the client's share is used up. The error is retriable, because the group
   * may already exist in a partition that is still loading.
   */
  void checkCapacityFor(String groupId, String client) {
    if (groups.containsKey(groupId) || budget.admit(groupId, client)) {
      return;
    }
    String message =
        "New groups are rejected: %d groups take their whole share of the heap, %d MiB. Delete unused groups, lower offsets.retention.minutes, or raise -Xmx in TIDEMARK_HEAP_OPTS."
            .formatted(groups.size(), budget.limitBytes() >> 20);
    if (clock.monotonicMs() >= nextWarningMs) {
      nextWarningMs = clock.monotonicMs() + WARNING_INTERVAL_MS;
      LOG.warn("{} The latest came from {}.", message, client);
    }
    throw Errors.COORDINATOR_NOT_AVAILABLE.exception(message);
  }

  boolean isNew(String groupId) {
    return !groups.containsKey(groupId);
  }

  /** Whether the groups have nearly used up their share. */
  boolean isShort() {
    return budget.isNearlyUsed();
  }

  int offsetCount(String groupId) {
    return groups.getOrDefault(groupId, Map.of()).values().stream()
        .mapToInt(topic -> topic.partitions.cardinality())
        .sum();
  }

  /** Stops counting the groups that the coordinator has unloaded. */
  void removeIf(Predicate<String> unloaded) {
    groups.keySet().stream().filter(unloaded).toList().forEach(this::remove);
    added.forgetGroups(unloaded);
  }

  private void count(CoordinatorRecord record) {
    ApiMessage value = record.value() == null ? null : record.value().message();
    switch (record.key()) {
      case OffsetCommitKey key -> countOffset(key, (OffsetCommitValue) value);
      case GroupMetadataKey key -> countGroup(key.group(), value);
      case ConsumerGroupMetadataKey key -> countGroup(key.groupId(), value);
      case ShareGroupMetadataKey key -> countGroup(key.groupId(), value);
      case StreamsGroupMetadataKey key -> countGroup(key.groupId(), value);
      case StreamsGroupTopologyKey key ->
          countExtra(
              key.groupId(),
              value == null
                  ? 0
                  : (long) TOPOLOGY_EXPANSION
                      * value.size(new ObjectSerializationCache(), (short) 0));
      case ShareGroupStatePartitionMetadataKey key -> {
        ages.onRecord(key.groupId(), value);
        countExtra(
            key.groupId(),
            value instanceof ShareGroupStatePartitionMetadataValue state ? bytesOf(state) : 0);
      }
      default -> {}
    }
  }

  /**
   * Counts a group's record or tombstone. A group that still has offsets stays counted, because a
   * change of group protocol also writes a tombstone.
   */
  private void countGroup(String groupId, @Nullable ApiMessage value) {
    ages.onRecord(groupId, value);
    Map<String, TopicOffsets> topics = add(groupId);
    if (value == null && topics.isEmpty()) {
      remove(groupId);
    }
  }

  private static long bytesOf(ShareGroupStatePartitionMetadataValue state) {
    return Stream.concat(state.initializingTopics().stream(), state.initializedTopics().stream())
        .mapToLong(topic -> TOPIC_BYTES + (long) topic.partitions().size() * SHARE_PARTITION_BYTES)
        .sum();
  }

  private void countExtra(String groupId, long bytes) {
    budget.add(groupId, bytes - requireNonNullElse(extraBytes.remove(groupId), 0L));
    if (bytes > 0) {
      Map<String, TopicOffsets> _ = add(groupId);
      extraBytes.put(groupId, bytes);
    }
  }

  private void countOffset(OffsetCommitKey key, @Nullable OffsetCommitValue value) {
    if (key.partition() < 0 || (value == null && !groups.containsKey(key.group()))) {
      return;
    }
    ages.onRecord(key.group(), value);
    Map<String, TopicOffsets> topics = add(key.group());
    TopicOffsets offsets = topics.computeIfAbsent(key.topic(), topic -> new TopicOffsets());
    long bytesBefore = offsets.bytes();
    offsets.partitions.set(key.partition(), value != null);
    if (value != null) {
      offsets.metadataLength = Math.max(offsets.metadataLength, value.metadata().length());
    } else if (offsets.partitions.isEmpty()) {
      topics.remove(key.topic());
      added.forget(new AddedPartitions.Reader(key.group(), key.topic()));
    }
    budget.add(key.group(), offsets.bytes() - bytesBefore);
  }

  private Map<String, TopicOffsets> add(String groupId) {
    return groups.computeIfAbsent(
        groupId,
        id -> {
          budget.add(id, GROUP_BYTES + id.length());
          return new HashMap<>(2);
        });
  }

  private void remove(String groupId) {
    ages.forget(groupId);
    countExtra(groupId, 0);
    Map<String, TopicOffsets> topics = requireNonNull(groups.remove(groupId));
    long offsetBytes = topics.values().stream().mapToLong(TopicOffsets::bytes).sum();
    budget.add(groupId, -(offsetBytes + GROUP_BYTES + groupId.length()));
  }
}
