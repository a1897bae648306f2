package dev.tidemark.server.link;

import static dev.tidemark.server.link.Calls.await;

import dev.tidemark.link.OffsetSync;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;

/** Which groups have members at one moment, and which topics those read. */
public final class GroupMembers {
  private final Set<String> active = new TreeSet<>();

  /** Without the groups whose assignment is changing or unknown. */
  private final Map<String, Set<String>> assignedTopics = new HashMap<>();

  private final Set<String> rebalancing = new TreeSet<>();

  private GroupMembers() {}

  static GroupMembers describe(AdminPool clients, String side, Set<String> groups)
      throws IOException, InterruptedException {
    GroupMembers members = new GroupMembers();
    if (groups.isEmpty()) {
      return members;
    }
    for (GroupListing group :
        await("list the groups of " + side, clients.first().listGroups().all())) {
      // Before Kafka 2.6, a listing has no state.
      GroupState state = group.groupState().orElse(GroupState.UNKNOWN);
      if (groups.contains(group.groupId())
          && state != GroupState.EMPTY
          && state != GroupState.DEAD) {
        members.active.add(group.groupId());
      }
    }
    var results =
        GroupCalls.start(
            members.active,
            group ->
                clients.next(members.active.size()).describeConsumerGroups(List.of(group)).all());
    for (var result : results.entrySet()) {
      try {
        await("describe the group %s in %s".formatted(result.getKey(), side), result.getValue())
            .values()
            .forEach(members::add);
      } catch (IOException e) {
        // It is of another type, or its coordinator is unavailable. It counts as reading all
        // topics.
      }
    }
    return members;
  }

  private void add(ConsumerGroupDescription group) {
    if (group.members().isEmpty()) {
      active.remove(group.groupId());
    } else if (group.groupState() == GroupState.STABLE) {
      assignedTopics.put(
          group.groupId(),
          group.members().stream()
              .flatMap(member -> member.assignment().topicPartitions().stream())
              .map(TopicPartition::topic)
              .collect(Collectors.toSet()));
    } else {
      rebalancing.add(group.groupId());
    }
  }

  /** The groups with members whose assignment is changing. */
  public Set<String> rebalancing() {
    return rebalancing;
  }

  public boolean hasMembers(String group) {
    return active.contains(group);
  }

  /** Whether the group's members read that topic, or may be about to. */
  public boolean mayRead(OffsetSync.Key key) {
    Set<String> topics = assignedTopics.get(key.group());
    return hasMembers(key.group()) && (topics == null || topics.contains(key.partition().topic()));
  }
}
