package org.apache.kafka.coordinator.group;

import static java.util.Objects.requireNonNull;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.invoke.VarHandle;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorTimer;
import org.apache.kafka.coordinator.group.classic.ClassicGroup;
import org.apache.kafka.coordinator.group.modern.ModernGroup;
import org.apache.kafka.coordinator.group.modern.share.ShareGroup.InitMapValue;
import org.apache.kafka.coordinator.group.streams.StreamsGroup;
import org.jspecify.annotations.NullMarked;

/**
 * Reaches group state that {@link ShardGroupCoordinator} needs but {@link GroupCoordinatorShard}
 * does not expose. Must be called within an operation of the coordinator's runtime.
 */
@NullMarked
final class ShardInternals {
  private static final VarHandle GROUPS = field("groupMetadataManager", GroupMetadataManager.class);
  private static final VarHandle OFFSETS =
      field("offsetMetadataManager", OffsetMetadataManager.class);

  private static final VarHandle TIMER = field("timer", CoordinatorTimer.class);
  private static final Map<Group.GroupType, MethodHandle> SESSION_TIMEOUTS =
      Map.of(
          Group.GroupType.CONSUMER,
          sessionTimeout("Consumer"),
          Group.GroupType.SHARE,
          sessionTimeout("Share"),
          Group.GroupType.STREAMS,
          sessionTimeout("Streams"));

  private ShardInternals() {}

  private static MethodHandle sessionTimeout(String type) {
    String name = "schedule" + type + "GroupSessionTimeout";
    try {
      return MethodHandles.privateLookupIn(GroupMetadataManager.class, MethodHandles.lookup())
          .findVirtual(
              GroupMetadataManager.class,
              name,
              MethodType.methodType(void.class, String.class, String.class));
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("This version of Kafka's group coordinator lacks " + name, e);
    }
  }

  /**
   * Gives a session timeout to each member that has none. Kafka cancels it when a member leaves,
   * and does not restore it if the write fails. The member would then keep its assignment until the
   * next failover.
   */
  static void restoreSessionTimeouts(GroupCoordinatorShard shard) {
    GroupMetadataManager groups = (GroupMetadataManager) GROUPS.get(shard);
    CoordinatorTimer<?> timer = (CoordinatorTimer<?>) TIMER.get(shard);
    for (String groupId : groups.groupIds()) {
      Group group = groups.group(groupId);
      for (String memberId : membersOf(group)) {
        if (!timer.isScheduled(GroupMetadataManager.groupSessionTimeoutKey(groupId, memberId))) {
          try {
            requireNonNull(SESSION_TIMEOUTS.get(group.type()))
                .invokeExact(groups, groupId, memberId);
          } catch (Throwable e) {
            throw new IllegalStateException("Failed to schedule a session timeout", e);
          }
        }
      }
    }
  }

  /** Moves the start of each unfinished initialization of share partitions out of the future. */
  static void limitInitializationTimes(GroupCoordinatorShard shard, long nowMs) {
    GroupMetadataManager groups = (GroupMetadataManager) GROUPS.get(shard);
    for (var state : groups.shareGroupStatePartitionMetadata().values()) {
      for (var topic : state.initializingTopics().entrySet()) {
        InitMapValue begun = topic.getValue();
        if (begun.timestamp() > nowMs) {
          topic.setValue(new InitMapValue(begun.name(), begun.partitions(), nowMs));
        }
      }
    }
  }

  /** None for a classic group, whose members are not in the log. */
  private static Set<String> membersOf(Group group) {
    if (group instanceof ModernGroup<?> modern) {
      return modern.members().keySet();
    }
    return group instanceof StreamsGroup streams ? streams.members().keySet() : Set.of();
  }

  private static VarHandle field(String name, Class<?> type) {
    try {
      return MethodHandles.privateLookupIn(GroupCoordinatorShard.class, MethodHandles.lookup())
          .findVarHandle(GroupCoordinatorShard.class, name, type);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("This version of Kafka's group coordinator lacks " + name, e);
    }
  }

  /**
   * True for a classic group of consumers in which a member has no subscription for the selected
   * protocol, or no protocol is selected. That lasts until the running rebalance selects one.
   * Kafka's conversion to a consumer group would throw, after it has failed the waiting joins.
   */
  static boolean awaitsProtocol(GroupCoordinatorShard shard, String groupId) {
    Group group;
    try {
      group = ((GroupMetadataManager) GROUPS.get(shard)).group(groupId);
    } catch (GroupIdNotFoundException e) {
      return false;
    }
    if (!(group instanceof ClassicGroup classic) || !classic.usesConsumerGroupProtocol()) {
      return false;
    }
    Optional<String> selected = classic.protocolName();
    return classic.allMembers().stream()
        .anyMatch(member -> selected.map(member.supportedProtocols()::find).isEmpty());
  }

  static Map<Uuid, Set<Integer>> initializedSharePartitions(
      GroupCoordinatorShard shard, String groupId) {
    var known =
        ((GroupMetadataManager) GROUPS.get(shard)).shareGroupStatePartitionMetadata().get(groupId);
    Map<Uuid, Set<Integer>> partitions = new HashMap<>();
    if (known != null) {
      known
          .initializedTopics()
          .forEach((id, topic) -> partitions.put(id, Set.copyOf(topic.partitions())));
    }
    return partitions;
  }

  /** Calls the action with each consumer group and each of these topics that it subscribes to. */
  static void forEachSubscriber(
      GroupCoordinatorShard shard, Set<String> topics, BiConsumer<String, String> action) {
    GroupMetadataManager groups = (GroupMetadataManager) GROUPS.get(shard);
    for (String groupId : groups.groupIds()) {
      Group group = groups.group(groupId);
      for (String topic : topics) {
        // A classic group that does not know its subscriptions claims every topic.
        if (group instanceof ClassicGroup classic
            ? classic.subscribedTopics().orElse(Set.of()).contains(topic)
            : group.type() != Group.GroupType.SHARE && group.isSubscribedToTopic(topic)) {
          action.accept(groupId, topic);
        }
      }
    }
  }

  static boolean hasOffset(
      GroupCoordinatorShard shard, String groupId, String topic, int partition) {
    return ((OffsetMetadataManager) OFFSETS.get(shard))
        .hasCommittedOffset(groupId, topic, partition);
  }

  static boolean hasPendingOffset(
      GroupCoordinatorShard shard, String groupId, String topic, int partition) {
    return ((OffsetMetadataManager) OFFSETS.get(shard))
        .hasPendingTransactionalOffsets(groupId, topic, partition);
  }

  static boolean isShareGroup(GroupCoordinatorShard shard, String groupId) {
    try {
      return ((GroupMetadataManager) GROUPS.get(shard)).group(groupId).type()
          == Group.GroupType.SHARE;
    } catch (GroupIdNotFoundException e) {
      return false;
    }
  }

  /**
   * Returns tombstones for the group's offsets without applying them. Throws as DeleteGroups does
   * if the group may not be deleted.
   */
  static List<CoordinatorRecord> offsetTombstones(GroupCoordinatorShard shard, String groupId) {
    ((GroupMetadataManager) GROUPS.get(shard)).validateDeleteGroup(groupId);
    List<CoordinatorRecord> tombstones = new ArrayList<>();
    ((OffsetMetadataManager) OFFSETS.get(shard)).deleteAllOffsets(groupId, tombstones);
    return tombstones;
  }
}
