package dev.tidemark.server.link;

import static dev.tidemark.server.link.Calls.await;

import dev.tidemark.link.OffsetSync;
import dev.tidemark.metadata.LinkConfig;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnknownMemberIdException;

/**
 * The committed offsets of one cluster's groups.
 *
 * @param side names the cluster in errors
 */
public record GroupOffsets(Admin admin, String side) {

  /** The share groups whose names match an RE2 pattern. A link does not copy their state. */
  public List<String> shareGroups(String pattern) throws IOException, InterruptedException {
    return list(pattern, true);
  }

  /** The groups whose names match an RE2 pattern. Share groups have no committed offsets. */
  public List<String> groups(String pattern) throws IOException, InterruptedException {
    return list(pattern, false);
  }

  private List<String> list(String pattern, boolean areShareGroups)
      throws IOException, InterruptedException {
    if (pattern.isEmpty()) {
      return List.of();
    }
    return await("list the groups of " + side, admin.listGroups().all()).stream()
        .filter(group -> group.type().equals(Optional.of(GroupType.SHARE)) == areShareGroups)
        .map(GroupListing::groupId)
        .filter(LinkConfig.compile(pattern))
        .distinct()
        .sorted()
        .toList();
  }

  /** Those of the groups that have members now. */
  public List<String> withMembers(Collection<String> groups)
      throws IOException, InterruptedException {
    return await("list the groups of " + side, admin.listGroups().all()).stream()
        .filter(group -> groups.contains(group.groupId()))
        // Before Kafka 2.6, a listing has no state.
        .filter(
            group ->
                group
                    .groupState()
                    .filter(state -> state == GroupState.EMPTY || state == GroupState.DEAD)
                    .isEmpty())
        .map(GroupListing::groupId)
        .sorted()
        .toList();
  }

  /**
   * Reads the groups' offsets in these topics.
   *
   * @param onlyStable whether to omit an offset that an open transaction may yet replace
   */
  public Map<OffsetSync.Key, OffsetAndMetadata> read(
      Collection<String> groups, Set<String> topics, boolean onlyStable)
      throws IOException, InterruptedException {
    Map<OffsetSync.Key, OffsetAndMetadata> offsets = new LinkedHashMap<>();
    if (groups.isEmpty()) {
      return offsets;
    }
    Map<String, ListConsumerGroupOffsetsSpec> all = new HashMap<>();
    groups.forEach(group -> all.put(group, new ListConsumerGroupOffsetsSpec()));
    var result =
        admin.listConsumerGroupOffsets(
            all, new ListConsumerGroupOffsetsOptions().requireStable(onlyStable));
    for (String group : groups) {
      await(
              "read the offsets of %s in %s".formatted(group, side),
              result.partitionsToOffsetAndMetadata(group))
          .forEach(
              (partition, offset) -> {
                if (offset != null && topics.contains(partition.topic())) {
                  offsets.put(new OffsetSync.Key(group, partition), offset);
                }
              });
    }
    return offsets;
  }

  /** A share group's start offsets. */
  public Map<TopicPartition, Long> startOffsets(String group)
      throws IOException, InterruptedException {
    Map<TopicPartition, Long> starts = new HashMap<>();
    await(
            "read the offsets of %s in %s".formatted(group, side),
            admin
                .listShareGroupOffsets(Map.of(group, new ListShareGroupOffsetsSpec()))
                .partitionsToOffsetInfo(group))
        .forEach(
            (partition, info) -> {
              if (info != null) {
                starts.put(partition, info.startOffset());
              }
            });
    return starts;
  }

  /** Makes a share group without members forget what it has finished from these offsets on. */
  public void restart(String group, Map<TopicPartition, Long> starts)
      throws IOException, InterruptedException {
    await(
        "reset the share group %s in %s, whose consumers must be stopped".formatted(group, side),
        admin.alterShareGroupOffsets(group, starts).all());
  }

  public static Set<String> groupsOf(Map<OffsetSync.Key, OffsetAndMetadata> offsets) {
    return offsets.keySet().stream()
        .map(OffsetSync.Key::group)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Commits offsets, and returns the failures by group. A group with members rejects them. */
  public SortedMap<String, IOException> commit(Map<OffsetSync.Key, OffsetAndMetadata> offsets)
      throws InterruptedException {
    Map<String, Map<TopicPartition, OffsetAndMetadata>> byGroup = new TreeMap<>();
    offsets.forEach(
        (key, offset) ->
            byGroup
                .computeIfAbsent(key.group(), any -> new HashMap<>())
                .put(key.partition(), offset));
    Map<String, KafkaFuture<Void>> results = new TreeMap<>();
    byGroup.forEach(
        (group, own) -> results.put(group, admin.alterConsumerGroupOffsets(group, own).all()));
    SortedMap<String, IOException> failures = new TreeMap<>();
    for (Map.Entry<String, KafkaFuture<Void>> result : results.entrySet()) {
      try {
        await("commit the offsets of %s in %s".formatted(result.getKey(), side), result.getValue());
      } catch (IOException e) {
        failures.put(result.getKey(), e);
      }
    }
    return failures;
  }

  /** Whether a failure of {@link #commit} means that the group has members. */
  public static boolean isActive(IOException failure) {
    return failure.getCause() instanceof UnknownMemberIdException;
  }
}
