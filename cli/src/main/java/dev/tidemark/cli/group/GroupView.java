package dev.tidemark.cli.group;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.cluster.Groups;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.ShareGroupDescription;
import org.apache.kafka.clients.admin.StreamsGroupDescription;
import org.apache.kafka.clients.admin.StreamsGroupMemberDescription;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;

/**
 * A consumer, share or Streams group, as {@code group describe} shows it.
 *
 * @param offsets the committed offsets, or a share group's start offsets
 * @param shareLags a share group's lags, which leave out finished records behind the start offset
 */
record GroupView(
    GroupType type,
    GroupState state,
    String assignor,
    List<Member> members,
    Map<TopicPartition, Long> offsets,
    Map<TopicPartition, Long> shareLags) {
  record Member(String id, String host, String clientId, Set<TopicPartition> partitions) {}

  static GroupView fetch(Admin admin, String name) throws CommandException, InterruptedException {
    return switch (Groups.typeOf(admin, name)) {
      case SHARE -> ofShareGroup(admin, name);
      case STREAMS -> ofStreamsGroup(admin, name);
      default -> ofConsumerGroup(admin, name);
    };
  }

  private static GroupView ofConsumerGroup(Admin admin, String name)
      throws CommandException, InterruptedException {
    ConsumerGroupDescription group = Groups.describe(admin, name);
    List<Member> members =
        group.members().stream()
            .map(one ->
                new Member(
                    one.consumerId(),
                    one.host(),
                    one.clientId(),
                    one.assignment().topicPartitions()))
            .toList();
    return new GroupView(
        group.type(),
        group.groupState(),
        group.partitionAssignor(),
        members,
        Groups.committed(admin, name),
        Map.of());
  }

  private static GroupView ofShareGroup(Admin admin, String name)
      throws CommandException, InterruptedException {
    ShareGroupDescription group =
        requireNonNull(
            AdminCommand.await(admin.describeShareGroups(List.of(name)).all()).get(name));
    List<Member> members =
        group.members().stream()
            .map(one ->
                new Member(
                    one.consumerId(),
                    one.host(),
                    one.clientId(),
                    one.assignment().topicPartitions()))
            .toList();
    Map<TopicPartition, Long> starts = new HashMap<>();
    Map<TopicPartition, Long> lags = new HashMap<>();
    Groups.shareOffsets(admin, name)
        .forEach((partition, info) -> {
          starts.put(partition, info.startOffset());
          info.lag().ifPresent(lag -> lags.put(partition, lag));
        });
    return new GroupView(GroupType.SHARE, group.groupState(), "", members, starts, lags);
  }

  private static GroupView ofStreamsGroup(Admin admin, String name)
      throws CommandException, InterruptedException {
    StreamsGroupDescription group =
        requireNonNull(
            AdminCommand.await(admin.describeStreamsGroups(List.of(name)).all()).get(name));
    List<Member> members =
        group.members().stream()
            .map(one ->
                new Member(one.memberId(), one.clientHost(), one.clientId(), inputsOf(group, one)))
            .toList();
    return new GroupView(
        GroupType.STREAMS,
        group.groupState(),
        "",
        members,
        Groups.committed(admin, name),
        Map.of());
  }

  /** The partitions that a member's active tasks read. */
  private static Set<TopicPartition> inputsOf(
      StreamsGroupDescription group, StreamsGroupMemberDescription member) {
    Set<TopicPartition> inputs = new HashSet<>();
    for (var tasks : member.assignment().activeTasks()) {
      group.subtopologies().stream()
          .filter(one -> one.subtopologyId().equals(tasks.subtopologyId()))
          .flatMap(one ->
              Stream.concat(
                  one.sourceTopics().stream(), one.repartitionSourceTopics().keySet().stream()))
          .forEach(topic ->
              tasks.partitions().forEach(index -> inputs.add(new TopicPartition(topic, index))));
    }
    return inputs;
  }
}
