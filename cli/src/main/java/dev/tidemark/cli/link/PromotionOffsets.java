package dev.tidemark.cli.link;

import static dev.tidemark.server.link.GroupOffsets.filter;
import static dev.tidemark.server.link.GroupOffsets.groupsOf;
import static dev.tidemark.server.link.GroupOffsets.offsetOf;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.Polling;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.link.OffsetSync;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.link.GroupOffsets;
import dev.tidemark.server.link.OffsetChanges;
import dev.tidemark.server.link.OffsetSites;
import dev.tidemark.server.link.TopicFacts;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** The group offsets of a planned promotion: checked before the fence, copied, and verified. */
final class PromotionOffsets {
  private final LinkConfig link;
  private final OffsetSites sites;
  private final Set<String> topics;
  private final Set<TopicPartition> partitions;
  private final boolean allowsActive;
  private final Changes changes;

  /** The source's offsets that were in place here before the switch. */
  private Map<OffsetSync.Key, OffsetAndMetadata> copied = Map.of();

  private Map<OffsetSync.Key, OffsetAndMetadata> beforeFence = Map.of();

  PromotionOffsets(
      LinkConfig link,
      OffsetSites sites,
      List<TopicFacts> mirrors,
      boolean allowsActive,
      Changes changes) {
    this.link = link;
    this.sites = sites;
    this.topics = Set.copyOf(Site.namesOf(mirrors));
    this.partitions = new HashSet<>(TopicFacts.partitionsOf(mirrors));
    this.allowsActive = allowsActive;
    this.changes = changes;
  }

  /**
   * Copies offsets whose records the mirrors have, so that little is left to do, or to fail, behind
   * the fence.
   */
  void prepare(Map<OffsetSync.Key, OffsetAndMetadata> offsets, Polling polling)
      throws CommandException, IOException, InterruptedException {
    if (offsets.isEmpty()) {
      return;
    }
    beforeFence = offsets;
    var pending = new HashMap<>(offsets);
    polling.until(() -> {
      pending.keySet().removeAll(sites.source().read(groupsOf(pending), topics, true).keySet());
      return pending.isEmpty() ? null : unstable(pending);
    });
    polling.until(() -> apply(compare(offsets)));
  }

  /**
   * The data is complete, so the offsets need not wait for it, but for the last transactions' ends.
   */
  void copyLast(Polling polling) throws CommandException, IOException, InterruptedException {
    polling.until(() -> {
      copied = sites.source().read(sites.source().groups(link.groups()), topics, true);
      // An offset that is missing now is either pending or deleted.
      Set<String> unclear = groupsOf(filter(beforeFence, key -> !copied.containsKey(key)));
      var offsets = sites.source().read(unclear, topics, false);
      offsets.keySet().removeAll(copied.keySet());
      return offsets.isEmpty() ? null : unstable(offsets);
    });
    if (copied.isEmpty() && sites.local().groups(link.groups()).isEmpty()) {
      return;
    }
    // Ends only once a comparison has found nothing to change.
    polling.until(() -> {
      OffsetChanges due = compare(copied);
      String obstacle = apply(due);
      if (obstacle != null) {
        return obstacle;
      }
      if (due.wasDisturbed()) {
        return "a group's offsets keep changing here; stop its consumers";
      }
      if (!due.groups().isEmpty()) {
        return "the offsets of the group %s keep changing here; stop its consumers"
            .formatted(TextTable.escape(first(due.groups())));
      }
      TopicsCommand.noteKept(due.reading(), changes);
      for (String group : due.ahead()) {
        changes.note(
            "The group %s is further here than at the source, and stays so. Reset it if it has not read here."
                .formatted(group));
      }
      return null;
    });
  }

  private OffsetChanges compare(Map<OffsetSync.Key, OffsetAndMetadata> offsets)
      throws IOException, InterruptedException {
    OffsetSync rules = new OffsetSync();
    rules.onRead(offsets, 0);
    offsets.keySet().forEach(key -> partitions.add(key.partition())); // the topics may have grown
    return new OffsetChanges(link, sites, rules, partitions, Set.of());
  }

  private @Nullable String apply(OffsetChanges due) throws IOException, InterruptedException {
    if (!allowsActive && !due.readingWithoutOffsets().isEmpty()) {
      return "the group %s reads these topics here already, without the source's offsets; stop its consumers here, or give --allow-active-groups to let it keep its own"
          .formatted(TextTable.escape(first(due.readingWithoutOffsets())));
    }
    changes.noteOverwritten(due.overwritten());
    if (!changes.isDryRun()) {
      due.apply();
    }
    if (allowsActive) {
      due.excuseGroupsWithMembers();
    }
    GroupOffsets.requireNone(due.failures());
    return null;
  }

  private static String unstable(Map<OffsetSync.Key, OffsetAndMetadata> offsets) {
    return "the group %s has offsets in an open transaction at the source; let its producer end it"
        .formatted(TextTable.escape(first(groupsOf(offsets))));
  }

  /**
   * Compares the clusters after the switch. Clients may have committed any offset here since, so a
   * lower one is a difference only if the source's has changed.
   *
   * @param sharedEnds below them, both clusters have the same records
   * @param forced see {@link ForcedTopics}
   */
  void verify(Map<TopicPartition, Long> sharedEnds, Set<String> forced)
      throws IOException, InterruptedException {
    Set<String> promoted =
        sharedEnds.keySet().stream().map(TopicPartition::topic).collect(Collectors.toSet());
    var source = sites.source().read(sites.source().groups(link.groups()), promoted, false);
    var own = sites.local().read(groupsOf(source), promoted, false);
    var late =
        filter(
            source,
            key ->
                topics.contains(key.partition().topic())
                    && offsetOf(source, key) != offsetOf(copied, key)
                    && offsetOf(source, key) != offsetOf(own, key));
    report(late, "has committed at the source since its offsets were copied", !allowsActive);
    var behind =
        filter(
            source,
            key ->
                !late.containsKey(key)
                    && offsetOf(own, key)
                        < Math.min(
                            offsetOf(source, key), sharedEnds.getOrDefault(key.partition(), -1L)));
    for (boolean wasForced : List.of(true, false)) {
      report(
          filter(
              behind,
              key ->
                  !own.containsKey(key) && forced.contains(key.partition().topic()) == wasForced),
          "lacks an offset that it has at the source",
          wasForced && !allowsActive);
    }
    report(filter(behind, own::containsKey), "is further at the source than here", false);
  }

  private void report(
      Map<OffsetSync.Key, OffsetAndMetadata> offsets, String finding, boolean isDifference) {
    if (offsets.isEmpty()) {
      return;
    }
    String names =
        offsets.keySet().stream()
            .map(key -> key.partition().topic())
            .distinct()
            .sorted()
            .collect(Collectors.joining(" "));
    String text =
        "group %s %s; unless that is intended, stop its consumers and run 'tidemark link sync-offsets %s %s'"
            .formatted(first(groupsOf(offsets)), finding, link.name(), names);
    if (isDifference) {
      changes.difference("the topics are promoted, but the " + text);
    } else {
      changes.note("The " + text + ".");
    }
  }

  private static String first(Set<String> groups) {
    return Phrases.firstAndCount(List.copyOf(groups));
  }
}
