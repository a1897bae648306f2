package dev.tidemark.cli.link;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.Polling;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.link.OffsetSync;
import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.link.GroupOffsets;
import dev.tidemark.server.link.OffsetLedger;
import dev.tidemark.server.link.OffsetSites;
import dev.tidemark.server.link.TopicFacts;
import dev.tidemark.server.link.TopicSync;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tidemark link reverse}. */
@Command(
    name = "reverse",
    description =
        "Run against the old source, after 'link create' there: turns its topics into mirrors of the promoted ones. Records that those lack are kept as lost tails.")
final class ReverseCommand extends TopicsCommand {
  @Option(
      names = "--allow-active-groups",
      description = "Reverse although a group that reads the topics has members here.")
  boolean allowActiveGroups;

  @Option(
      names = "--accept-unknown-loss",
      description =
          "Reverse although the promoted topic has deleted the records from before its promotion. Records here below its log start are then deleted, not kept.")
  boolean acceptUnknownLoss;

  /**
   * What one partition gives up. The component names are JSON fields.
   *
   * @param keptEndOffset below it, both clusters have the same records
   */
  record Truncation(String topic, int partition, long keptEndOffset, long lostOffsets) {}

  @Override
  void change(Site local, Changes changes)
      throws CommandException, IOException, InterruptedException {
    LinkConfig link = local.link(name);
    source.connect(link, other -> reverse(link, local, other, changes));
  }

  private void reverse(LinkConfig link, Site local, Site other, Changes changes)
      throws CommandException, IOException, InterruptedException {
    Set<String> names =
        named.isEmpty() ? TopicFacts.names(local.admin(), local.side()) : new TreeSet<>(named);
    SortedMap<String, TopicFacts> own = local.topics(names);
    SortedMap<String, TopicFacts> promoted =
        other.topics(named.isEmpty() ? common(names, other) : names);
    List<TopicFacts> all = reversible(names, own, promoted, changes);
    List<TopicFacts> topics = all.stream().filter(topic -> !topic.link().isMirror()).toList();
    if (!topics.isEmpty()) {
      promoted.keySet().retainAll(Site.namesOf(topics));
      reverse(local, other, topics, promoted, changes);
    }
    if (!changes.isDryRun()) {
      List<TopicFacts> mirrors =
          all.stream().filter(one -> !one.link().isMirror() || one.isMirrorOf(name)).toList();
      results.put("compared", new ReversalCheck(local, other, mirrors, timeout).run(link, changes));
    }
  }

  /**
   * The topics whose mirrors are promoted, also those that an earlier run has reversed. Fails
   * rather than leave one of them out, since its loss would go unnoticed.
   */
  private List<TopicFacts> reversible(
      Set<String> names,
      Map<String, TopicFacts> own,
      Map<String, TopicFacts> others,
      Changes changes)
      throws CommandException {
    List<TopicFacts> topics = new ArrayList<>();
    List<String> unpromoted = new ArrayList<>();
    for (String one : names) {
      TopicFacts topic = own.get(one);
      TopicFacts other = others.get(one);
      String obstacle = obstacle(topic, other);
      boolean wasMirrored =
          topic != null && other != null && other.link().origins().contains(topic.id());
      if (obstacle == null) {
        topics.add(requireNonNull(topic));
      } else if (!named.isEmpty()
          || (wasMirrored && requireNonNull(other).link().state() == TopicLink.State.WRITABLE)) {
        throw CommandException.failed(
            "%s cannot be reversed: %s".formatted(TextTable.escape(one), obstacle));
      } else if (wasMirrored) {
        unpromoted.add("%s is not reversed: %s".formatted(one, obstacle));
      }
    }
    if (topics.isEmpty()) {
      throw CommandException.failed(
          unpromoted.isEmpty()
              ? "the other cluster has never mirrored a topic of this one; run the command against the old source"
              : unpromoted.get(0));
    }
    unpromoted.forEach(sentence -> changes.note(sentence + "."));
    return topics;
  }

  private static Set<String> common(Set<String> names, Site other)
      throws IOException, InterruptedException {
    Set<String> common = TopicFacts.names(other.admin(), other.side());
    common.retainAll(names);
    return common;
  }

  private static @Nullable String obstacle(
      @Nullable TopicFacts topic, @Nullable TopicFacts promoted) {
    if (topic == null || promoted == null) {
      return "it must exist in both clusters";
    }
    if (!promoted.link().origins().contains(topic.id())) {
      return "the other cluster's topic was never a mirror of this one";
    }
    if (promoted.link().state() != TopicLink.State.WRITABLE) {
      return "it is not writable in the other cluster; promote it there first";
    }
    return topic.partitions() > promoted.partitions()
        ? "it has fewer partitions in the other cluster; add them there first"
        : null;
  }

  private void reverse(
      Site local,
      Site other,
      List<TopicFacts> topics,
      Map<String, TopicFacts> promoted,
      Changes changes)
      throws CommandException, IOException, InterruptedException {
    Set<String> groups =
        GroupOffsets.groupsOf(requireIdleGroups(local, ".*", topics, allowActiveGroups));
    Polling polling = new Polling(timeout);
    List<TopicPartition> unknown = new ArrayList<>();
    polling.until(() -> {
      unknown.addAll(withUnknownLoss(local, other, topics, promoted.values()));
      return null;
    });
    if (!unknown.isEmpty() && !acceptUnknownLoss) {
      throw CommandException.failed(
          "the other cluster has deleted the start of %s, so it is unknown which records only this one has; save them with 'tidemark consume', then give --accept-unknown-loss"
              .formatted(Phrases.firstAndCount(unknown)));
    }
    changes.make(
        "fence " + list(topics), () -> local.setState(topics, TopicLink.State.FENCED, polling));
    leaveQuorumCommit(local, topics, changes, polling);
    Map<TopicPartition, Long> kept = new HashMap<>();
    List<Truncation> truncations = new ArrayList<>();
    polling.until(() -> {
      kept.putAll(EpochEnds.ofCommonRecords(other, promoted.values(), local, topics));
      Map<TopicPartition, Long> ends = EpochEnds.ofLogs(local, topics);
      for (TopicPartition key : TopicFacts.partitionsOf(topics)) {
        long end = ends.getOrDefault(key, 0L);
        long keptEnd = Math.min(end, kept.getOrDefault(key, 0L));
        truncations.add(new Truncation(key.topic(), key.partition(), keptEnd, end - keptEnd));
      }
      return null;
    });
    List<TopicPartition> deleted = new ArrayList<>();
    polling.until(() -> {
      deleted.addAll(LaterStarts.find(other, local, topics, kept).lost());
      return null;
    });
    lowerOffsets(local.offsetsFrom(other, name), groups, topics, kept, changes);
    if (!changes.isDryRun() && !groups.isEmpty()) {
      letOffsetsFollow(local.offsets(), groups, topics, changes);
    }
    restartShareGroups(local.offsets(), truncations, changes);
    changes.make(
        "make %s follow the link %s".formatted(list(topics), name),
        () ->
            local.setState(
                topics,
                TopicLink.State.MIRROR,
                topic -> requireNonNull(promoted.get(topic.name())).mirrorConfigs(name),
                polling));
    results.put("partitions", truncations);
    List<Truncation> lossy = truncations.stream().filter(one -> one.lostOffsets > 0).toList();
    if (printsText() && !lossy.isEmpty()) {
      TextTable table = new TextTable("TOPIC", "PARTITION", "TRUNCATED TO", "LOST OFFSETS");
      lossy.forEach(one -> table.add(one.topic, one.partition, one.keptEndOffset, one.lostOffsets));
      table.print();
    }
    if (!deleted.isEmpty()) {
      changes.note(
          "The other cluster has deleted the start of %s, and this one follows that."
              .formatted(Phrases.firstAndCount(deleted)));
    }
    if (!lossy.isEmpty()) {
      changes.note("The truncated records are kept; see 'tidemark lost-tail list'.");
    } else if (unknown.isEmpty() && deleted.isEmpty()) {
      changes.note("No record is lost.");
    }
  }

  /** The groups have moved, so what they committed here before must not outrank a reset there. */
  private void letOffsetsFollow(
      GroupOffsets offsets, Set<String> groups, List<TopicFacts> topics, Changes changes)
      throws IOException, InterruptedException {
    OffsetLedger ledger = new OffsetLedger(offsets, name);
    ledger.record(offsets.read(groups, Set.copyOf(Site.namesOf(topics)), false));
    noteFailures(ledger, changes);
  }

  /** The partitions with records here that the other cluster can no longer compare with its own. */
  private static List<TopicPartition> withUnknownLoss(
      Site local, Site other, List<TopicFacts> topics, Collection<TopicFacts> promoted)
      throws IOException {
    Map<TopicPartition, Long> copies = EpochEnds.ofCopies(other, promoted);
    copies.keySet().retainAll(Set.copyOf(TopicFacts.partitionsOf(topics)));
    local
        .reports(topics)
        .leaders()
        .forEach((key, own) -> {
          if (own.clientStartOffset()
              >= Math.min(own.logEndOffset(), copies.getOrDefault(key, 0L))) {
            copies.remove(key);
          }
        });
    return EpochEnds.inexact(other, copies);
  }

  private static void leaveQuorumCommit(
      Site local, List<TopicFacts> topics, Changes changes, Polling polling)
      throws CommandException, IOException, InterruptedException {
    List<TopicFacts> quorum =
        topics.stream().filter(topic -> CommitConfig.of(topic.configs()).isQuorum()).toList();
    if (quorum.isEmpty()) {
      return;
    }
    Map<ConfigResource, Collection<AlterConfigOp>> request = new HashMap<>();
    quorum.forEach(topic ->
        request.put(
            TopicFacts.resource(topic.name()), TopicSync.setting(Map.of(CommitConfig.SLACK, "0"))));
    changes.make(
        "end quorum commit for " + list(quorum),
        () -> {
          local.alter(request, "end quorum commit");
          polling.until(() ->
              local.topics(Site.namesOf(quorum)).values().stream()
                  .filter(topic -> CommitConfig.of(topic.configs()).isQuorum())
                  .map(topic -> topic.name() + " still uses quorum commit")
                  .findFirst()
                  .orElse(null));
        });
  }

  /**
   * Their state for the lost tail, also behind the start offset, would apply to the records that
   * replace it.
   */
  private static void restartShareGroups(
      GroupOffsets offsets, List<Truncation> truncations, Changes changes)
      throws CommandException, IOException, InterruptedException {
    for (String group : offsets.shareGroups(".*")) {
      Map<TopicPartition, Long> starts = offsets.startOffsets(group);
      Map<TopicPartition, Long> lowered = new HashMap<>();
      for (Truncation one : truncations) {
        TopicPartition partition = new TopicPartition(one.topic, one.partition);
        Long start = starts.get(partition);
        if (start != null && one.lostOffsets > 0) {
          lowered.put(partition, Math.min(start, one.keptEndOffset));
        }
      }
      if (!lowered.isEmpty()) {
        changes.make("reset the share group " + group, () -> offsets.restart(group, lowered));
      }
    }
  }

  /** A librdkafka consumer would skip the new records below an offset from the lost tail. */
  private static void lowerOffsets(
      OffsetSites sites,
      Set<String> groups,
      List<TopicFacts> topics,
      Map<TopicPartition, Long> kept,
      Changes changes)
      throws CommandException, IOException, InterruptedException {
    Map<OffsetSync.Key, OffsetAndMetadata> lowered = new HashMap<>();
    var own = sites.local().read(groups, Set.copyOf(Site.namesOf(topics)), false);
    own.forEach((key, offset) -> {
      long end = kept.getOrDefault(key.partition(), 0L);
      if (offset.offset() > end) {
        lowered.put(key, new OffsetAndMetadata(end, offset.metadata()));
      }
    });
    if (!lowered.isEmpty()) {
      changes.noteOverwritten(GroupOffsets.filter(own, lowered::containsKey));
      changes.make(
          "lower the offsets of " + String.join(", ", GroupOffsets.groupsOf(lowered)),
          () -> noteKept(commitUnlessRead(sites, lowered), changes));
    }
  }
}
