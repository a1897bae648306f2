package dev.tidemark.cli.cluster;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.ListGroupsOptions;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.SharePartitionOffsetInfo;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupIdNotFoundException;

/** Group lookups that several commands use. */
public final class Groups {
  /** A listing asks every broker, and one that is down must not hold up a single group. */
  private static final int LIST_TIMEOUT_MS = 3_000;

  private Groups() {}

  public static ConsumerGroupDescription describe(Admin admin, String name)
      throws CommandException, InterruptedException {
    try {
      ConsumerGroupDescription group =
          AdminCommand.await(admin.describeConsumerGroups(List.of(name)).all()).get(name);
      if (group == null) {
        throw CommandException.failed("the broker returned no result for group " + name);
      }
      return group;
    } catch (CommandException e) {
      throw withRemedy(e, name);
    }
  }

  /** Adds a remedy if the failure is that the group does not exist. */
  public static CommandException withRemedy(CommandException e, String name) {
    return e.getCause() instanceof GroupIdNotFoundException
        ? CommandException.failed("there is no group " + name + "; see 'tidemark group list'")
        : e;
  }

  /**
   * UNKNOWN if the group does not exist, or cannot be listed now; the caller's next request says
   * why.
   */
  public static GroupType typeOf(Admin admin, String name)
      throws CommandException, InterruptedException {
    return AdminCommand.await(
            admin.listGroups(new ListGroupsOptions().timeoutMs(LIST_TIMEOUT_MS)).valid())
        .stream()
        .filter(group -> group.groupId().equals(name))
        .flatMap(group -> group.type().stream())
        .findFirst()
        .orElse(GroupType.UNKNOWN);
  }

  public static Map<TopicPartition, Long> committed(Admin admin, String name)
      throws CommandException, InterruptedException {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    AdminCommand.await(admin.listConsumerGroupOffsets(name).partitionsToOffsetAndMetadata())
        .forEach((partition, offset) -> {
          if (offset != null) {
            offsets.put(partition, offset.offset());
          }
        });
    return offsets;
  }

  /** The committed offsets, or a share group's start offsets. */
  public static Map<TopicPartition, Long> offsets(Admin admin, String name, GroupType type)
      throws CommandException, InterruptedException {
    if (type != GroupType.SHARE) {
      return committed(admin, name);
    }
    Map<TopicPartition, Long> starts = new HashMap<>();
    shareOffsets(admin, name)
        .forEach((partition, info) -> starts.put(partition, info.startOffset()));
    return starts;
  }

  /** The partitions in which a share group has a start offset. */
  public static Map<TopicPartition, SharePartitionOffsetInfo> shareOffsets(Admin admin, String name)
      throws CommandException, InterruptedException {
    Map<TopicPartition, SharePartitionOffsetInfo> offsets =
        new HashMap<>(
            AdminCommand.await(
                admin
                    .listShareGroupOffsets(Map.of(name, new ListShareGroupOffsetsSpec()))
                    .partitionsToOffsetInfo(name)));
    offsets.values().removeIf(Objects::isNull);
    return offsets;
  }
}
