package org.apache.kafka.coordinator.group;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.group.classic.ClassicGroup;
import org.jspecify.annotations.NullMarked;

/**
 * Reads group state that {@link ShardGroupCoordinator} needs but {@link GroupCoordinatorShard} does
 * not expose. Must be called within an operation of the coordinator's runtime.
 */
@NullMarked
final class ShardInternals {
  private static final VarHandle GROUPS = field("groupMetadataManager", GroupMetadataManager.class);
  private static final VarHandle OFFSETS =
      field("offsetMetadataManager", OffsetMetadataManager.class);

  private ShardInternals() {}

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
