package dev.tidemark.server.link;

import static dev.tidemark.server.link.Calls.await;
import static java.util.Objects.requireNonNull;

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
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsResult;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnknownMemberIdException;

/**
 * The committed offsets of one cluster's groups.
 *
 * @param side names the cluster in errors
 */
public record GroupOffsets(AdminPool clients, String side) {
  public GroupOffsets(Admin admin, String side) {
    this(AdminPool.of(admin), side);
  }

  Admin admin() {
    return clients.first();
  }

  /** The share groups whose names match an RE2 pattern. A link does not copy their state. */
  public List<String> shareGroups(String pattern) throws IOException, InterruptedException {
    return list(pattern, true);
  }

  /** The groups whose names match an RE2 pattern. Share groups have no committed offsets. */
  public List<String> groups(String pattern) throws IOException, InterruptedException {
    return list(pattern, false);
  }

  /** Whether a link keeps its own state in the group, which no copy of a cluster may have. */
  public static boolean belongsToLink(String group) {
    return group.startsWith(OffsetLedger.PREFIX);
  }

  private List<String> list(String pattern, boolean areShareGroups)
      throws IOException, InterruptedException {
    if (pattern.isEmpty()) {
      return List.of();
    }
    return await("list the groups of " + side, admin().listGroups().all()).stream()
        .filter(group -> group.type().equals(Optional.of(GroupType.SHARE)) == areShareGroups)
        .map(GroupListing::groupId)
        .filter(group -> !belongsToLink(group))
        .filter(LinkConfig.compile(pattern))
        .distinct()
        .sorted()
        .toList();
  }

  public GroupMembers members(Set<String> groups) throws IOException, InterruptedException {
    return GroupMembers.describe(clients, side, groups);
  }

  /**
   * Reads the groups' offsets in these topics.
   *
   * @param onlyStable whether to omit an offset that an open transaction may yet replace
   */
  public Map<OffsetSync.Key, OffsetAndMetadata> read(
      Collection<String> groups, Set<String> topics, boolean onlyStable)
      throws IOException, InterruptedException {
    SortedMap<String, IOException> failures = new TreeMap<>();
    var offsets = read(groups, topics::contains, onlyStable, failures);
    requireNone(failures);
    return offsets;
  }

  /** Adds the groups that cannot be read to {@code failures}, and returns the others' offsets. */
  Map<OffsetSync.Key, OffsetAndMetadata> read(
      Collection<String> groups,
      Predicate<String> topics,
      boolean onlyStable,
      Map<String, IOException> failures)
      throws InterruptedException {
    var batch = groups.size() > 1 && supportsBatches() ? fetch(admin(), groups, onlyStable) : null;
    var results =
        GroupCalls.start(
            groups,
            group ->
                (batch == null
                        ? fetch(clients.next(groups.size()), List.of(group), onlyStable)
                        : batch)
                    .partitionsToOffsetAndMetadata(group));
    Map<OffsetSync.Key, OffsetAndMetadata> offsets = new LinkedHashMap<>();
    for (var result : results.entrySet()) {
      String group = result.getKey();
      try {
        await("read the offsets of %s in %s".formatted(group, side), result.getValue())
            .forEach((partition, offset) -> {
              if (offset != null && topics.test(partition.topic())) {
                offsets.put(new OffsetSync.Key(group, partition), offset);
              }
            });
      } catch (IOException e) {
        failures.put(group, e);
      }
    }
    return offsets;
  }

  private static ListConsumerGroupOffsetsResult fetch(
      Admin client, Collection<String> groups, boolean onlyStable) {
    Map<String, ListConsumerGroupOffsetsSpec> all = new HashMap<>();
    groups.forEach(group -> all.put(group, new ListConsumerGroupOffsetsSpec()));
    return client.listConsumerGroupOffsets(
        all, new ListConsumerGroupOffsetsOptions().requireStable(onlyStable));
  }

  /** The admin client does not reveal API versions, but this feature is newer than the batches. */
  private boolean supportsBatches() throws InterruptedException {
    try {
      return await("read the features of " + side, admin().describeFeatures().featureMetadata())
          .finalizedFeatures()
          .containsKey("metadata.version");
    } catch (IOException e) {
      return false; // single calls work everywhere, and report their own failures
    }
  }

  /** Throws the first of the failures, if there is one. */
  public static void requireNone(SortedMap<String, IOException> failures) throws IOException {
    if (!failures.isEmpty()) {
      throw failures.values().iterator().next();
    }
  }

  /** A share group's start offsets. */
  public Map<TopicPartition, Long> startOffsets(String group)
      throws IOException, InterruptedException {
    Map<TopicPartition, Long> starts = new HashMap<>();
    await(
            "read the offsets of %s in %s".formatted(group, side),
            admin()
                .listShareGroupOffsets(Map.of(group, new ListShareGroupOffsetsSpec()))
                .partitionsToOffsetInfo(group))
        .forEach((partition, info) -> {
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
        admin().alterShareGroupOffsets(group, starts).all());
  }

  public static Set<String> groupsOf(Map<OffsetSync.Key, OffsetAndMetadata> offsets) {
    return offsets.keySet().stream()
        .map(OffsetSync.Key::group)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Commits offsets, and returns the failures by group. A group with members rejects them. */
  public SortedMap<String, IOException> commit(Map<OffsetSync.Key, OffsetAndMetadata> offsets)
      throws InterruptedException {
    var byGroup = byGroup(offsets);
    return failuresOf(
        "commit",
        GroupCalls.start(
            byGroup.keySet(),
            group ->
                clients
                    .next(byGroup.size())
                    .alterConsumerGroupOffsets(group, byGroup.get(group))
                    .all()));
  }

  /** Deletes offsets, and returns the failures by group. */
  SortedMap<String, IOException> delete(Map<OffsetSync.Key, OffsetAndMetadata> offsets)
      throws InterruptedException {
    var byGroup = byGroup(offsets);
    return failuresOf(
        "delete",
        GroupCalls.start(
            byGroup.keySet(),
            group ->
                admin()
                    .deleteConsumerGroupOffsets(group, requireNonNull(byGroup.get(group)).keySet())
                    .all()));
  }

  /** A modifiable copy of the offsets whose keys match. */
  public static Map<OffsetSync.Key, OffsetAndMetadata> filter(
      Map<OffsetSync.Key, OffsetAndMetadata> offsets, Predicate<OffsetSync.Key> wanted) {
    Map<OffsetSync.Key, OffsetAndMetadata> matching = new LinkedHashMap<>(offsets);
    matching.keySet().removeIf(wanted.negate());
    return matching;
  }

  /** Returns -1 if there is none. */
  public static long offsetOf(Map<OffsetSync.Key, OffsetAndMetadata> offsets, OffsetSync.Key key) {
    OffsetAndMetadata offset = offsets.get(key);
    return offset == null ? -1 : offset.offset();
  }

  static Map<String, Map<TopicPartition, OffsetAndMetadata>> byGroup(
      Map<OffsetSync.Key, OffsetAndMetadata> offsets) {
    Map<String, Map<TopicPartition, OffsetAndMetadata>> byGroup = new TreeMap<>();
    offsets.forEach((key, offset) ->
        byGroup.computeIfAbsent(key.group(), any -> new HashMap<>()).put(key.partition(), offset));
    return byGroup;
  }

  private SortedMap<String, IOException> failuresOf(
      String verb, Map<String, KafkaFuture<Void>> results) throws InterruptedException {
    SortedMap<String, IOException> failures = new TreeMap<>();
    for (Map.Entry<String, KafkaFuture<Void>> result : results.entrySet()) {
      try {
        await(
            "%s the offsets of %s in %s".formatted(verb, result.getKey(), side), result.getValue());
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
