package dev.tidemark.cli.backup.load;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.backup.store.SavedTopic;
import dev.tidemark.cli.backup.transfer.ClusterAccess;
import dev.tidemark.cli.backup.transfer.ClusterException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** The saved offsets that groups will get. */
final class GroupRestore {
  private final ClusterAccess cluster;

  /** By whether it is a share group, and then by group. */
  private final Map<Boolean, Map<String, Map<TopicPartition, OffsetAndMetadata>>> planned =
      Map.of(false, new TreeMap<>(), true, new TreeMap<>());

  private final Set<String> active = new TreeSet<>();

  private GroupRestore(ClusterAccess cluster) {
    this.cluster = cluster;
  }

  /** A saved offset, and the topic that it belongs to. */
  private record Wanted(TopicState topic, SavedTopic.GroupOffset saved) {
    TopicPartition partition() {
      return new TopicPartition(topic.name(), saved.partition());
    }
  }

  /**
   * Compares the saved offsets of the wanted groups with those in the cluster.
   *
   * @param isRequested whether the user has asked for these very offsets, so that a group may go
   *     back in a topic that it has been reading
   */
  static GroupRestore plan(
      ClusterAccess cluster,
      List<TopicState> topics,
      Predicate<String> isWanted,
      boolean isRequested,
      PermissionProbe probe,
      PlanText text)
      throws ClusterException, InterruptedException {
    Map<String, List<Wanted>> byGroup = new TreeMap<>();
    for (TopicState topic : topics) {
      topic.topic().saved().offsets().stream()
          .filter(one -> isWanted.test(one.group()))
          .sorted(Comparator.comparingInt(SavedTopic.GroupOffset::partition))
          .forEach(one ->
              byGroup
                  .computeIfAbsent(one.group(), any -> new ArrayList<>())
                  .add(new Wanted(topic, one)));
    }
    GroupRestore restore = new GroupRestore(cluster);
    Map<String, GroupListing> listed = byGroup.isEmpty() ? Map.of() : list(cluster);
    for (var group : byGroup.entrySet()) {
      String id = group.getKey();
      probe.checkOffsets(
          id, group.getValue().stream().map(one -> one.topic.name()).collect(Collectors.toSet()));
      GroupListing listing = listed.get(id);
      if (hasMembers(listing)) {
        restore.active.add(id);
        text.note("The group " + id + " has members, and gets no offsets.");
        continue;
      }
      // Looking for a group that does not exist would create the offsets topic.
      Map<TopicPartition, Long> current = listing == null ? Map.of() : restore.offsetsOf(listing);
      for (Wanted wanted : group.getValue()) {
        restore.add(wanted, current.get(wanted.partition()), isRequested, text);
      }
    }
    return restore;
  }

  private void add(Wanted wanted, @Nullable Long current, boolean isRequested, PlanText text) {
    SavedTopic.GroupOffset saved = wanted.saved;
    TopicPartition partition = wanted.partition();
    SavedTopic.Partition copy = wanted.topic.topic().copyOf(partition);
    long offset = Math.min(saved.offset(), copy.endOffset());
    // A share group gets its offsets after the records, so a higher one is where it has joined.
    boolean hasHadIt =
        saved.share()
            ? wanted.topic.isUnfinished() && wanted.topic.reachesEnd()
            : wanted.topic.isPartlyLoaded();
    if (!isRequested && hasHadIt && current != null && current > offset) {
      text.note(
          "Unchanged: %s has read %s up to %d, and is not set back to %d."
              .formatted(saved.group(), partition, current, offset));
      return;
    }
    if (offset < copy.startOffset()) {
      text.warn(
          "%s has the offset %d in %s, whose copy starts at %d, so it never gets the records in between"
              .formatted(saved.group(), offset, partition, copy.startOffset()));
    }
    // Without its leader epoch, which the restored log does not have.
    requireNonNull(planned.get(saved.share()))
        .computeIfAbsent(saved.group(), any -> new HashMap<>())
        .put(partition, new OffsetAndMetadata(offset, saved.metadata()));
    var change =
        new Change(
            "offset",
            "group " + saved.group(),
            partition.toString(),
            current == null ? null : current.toString(),
            String.valueOf(offset));
    text.add(change);
    if (isRequested && current != null) {
      text.note("The offset of %s in %s was %d.".formatted(saved.group(), partition, current));
    }
  }

  private Map<TopicPartition, Long> offsetsOf(GroupListing group)
      throws ClusterException, InterruptedException {
    String id = group.groupId();
    return cluster.retries.call(
        "read the offsets of " + id,
        () -> {
          if (group.type().equals(Optional.of(GroupType.SHARE))) {
            return cluster.groups.startOffsets(id);
          }
          Map<TopicPartition, Long> offsets = new HashMap<>();
          for (var one :
              cluster
                  .admin
                  .listConsumerGroupOffsets(id)
                  .partitionsToOffsetAndMetadata()
                  .get()
                  .entrySet()) {
            if (one.getValue() != null) {
              offsets.put(one.getKey(), one.getValue().offset());
            }
          }
          return offsets;
        });
  }

  private static Map<String, GroupListing> list(ClusterAccess cluster)
      throws ClusterException, InterruptedException {
    Map<String, GroupListing> groups = new HashMap<>();
    cluster
        .retries
        .call("list the groups", () -> cluster.admin.listGroups().all().get())
        .forEach(one -> groups.put(one.groupId(), one));
    return groups;
  }

  private static boolean hasMembers(@Nullable GroupListing group) {
    return group != null
        && group
            .groupState()
            .filter(state -> state != GroupState.EMPTY && state != GroupState.DEAD)
            .isPresent();
  }

  /** The groups that have both members and saved offsets in these topics. */
  static Set<String> activeAmong(ClusterAccess cluster, List<TopicState> topics)
      throws ClusterException, InterruptedException {
    Set<String> groups = new TreeSet<>();
    topics.forEach(one -> groups.addAll(one.topic().groups()));
    Map<String, GroupListing> listed = list(cluster);
    groups.removeIf(group -> !hasMembers(listed.get(group)));
    return groups;
  }

  /** The groups that are left alone because they have members. */
  Set<String> active() {
    return active;
  }

  /** Sets the offsets of the share groups, or of the others. */
  void restore(boolean ofShareGroups, Consumer<ClusterException> onRejected)
      throws ClusterException, InterruptedException {
    for (var group : requireNonNull(planned.get(ofShareGroups)).entrySet()) {
      String id = group.getKey();
      try {
        cluster.retries.call(
            "set the offsets of " + id, () -> alter(id, ofShareGroups, group.getValue()).get());
      } catch (ClusterException e) {
        switch (e.error()) {
          case UNKNOWN_MEMBER_ID, NON_EMPTY_GROUP -> active.add(id);
          // Such a group must not keep the topic closed, as when it now has another type.
          case GROUP_ID_NOT_FOUND, UNSUPPORTED_VERSION, OFFSET_METADATA_TOO_LARGE ->
              onRejected.accept(e);
          default -> throw e;
        }
      }
    }
  }

  private KafkaFuture<Void> alter(
      String group, boolean isShareGroup, Map<TopicPartition, OffsetAndMetadata> offsets) {
    if (!isShareGroup) {
      return cluster.admin.alterConsumerGroupOffsets(group, offsets).all();
    }
    Map<TopicPartition, Long> starts = new HashMap<>();
    offsets.forEach((partition, offset) -> starts.put(partition, offset.offset()));
    return cluster.admin.alterShareGroupOffsets(group, starts).all();
  }
}
