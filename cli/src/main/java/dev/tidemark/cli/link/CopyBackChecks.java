package dev.tidemark.cli.link;

import static dev.tidemark.server.link.GroupOffsets.filter;
import static dev.tidemark.server.link.GroupOffsets.groupsOf;
import static dev.tidemark.server.link.GroupOffsets.offsetOf;
import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.link.OffsetSync;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.link.TopicFacts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/** What {@code copy-back} checks before its fence, and compares after its copy. */
record CopyBackChecks(String link, Site local, Site source, List<TopicFacts> topics) {
  /**
   * Fails if the source would reject a group's offsets, or might get records a second time.
   *
   * @param areNamed whether the operator has named the topics
   */
  void requirePossible(
      Map<TopicPartition, BackCopier.Range> ranges,
      Map<OffsetSync.Key, OffsetAndMetadata> offsets,
      boolean areNamed)
      throws CommandException, IOException, InterruptedException {
    requireTransactions(ranges);
    Map<TopicPartition, Long> progress = progress(ranges);
    Map<TopicPartition, Long> ends = EpochEnds.ofLogs(source, topics);
    for (var one : ranges.entrySet()) {
      BackCopier.Range range = one.getValue();
      // The source expires the progress like any group's offsets.
      if (!areNamed
          && range.wasFenced()
          && !progress.containsKey(one.getKey())
          && range.startOffset() < range.endOffset()
          && ends.getOrDefault(one.getKey(), 0L) > range.sharedEndOffset()) {
        throw CommandException.failed(
            "%s may have gone back before, but the source has no progress for it; name the topics that are still to be copied"
                .formatted(one.getKey().topic()));
      }
    }
    Set<String> groups =
        groupsOf(
            filter(
                offsets,
                key ->
                    !requireNonNull(ranges.get(key.partition())).wasFenced()
                        || progress.getOrDefault(key.partition(), -1L) < offsetOf(offsets, key)));
    List<String> active =
        groups.stream().filter(source.offsets().members(groups)::hasMembers).toList();
    if (!active.isEmpty()) {
      throw CommandException.failed(
          "the group %s has members in the source, which would reject its offsets; stop them, and run the command again"
              .formatted(TextTable.escape(Phrases.firstAndCount(active))));
    }
  }

  private void requireTransactions(Map<TopicPartition, BackCopier.Range> ranges)
      throws CommandException, IOException, InterruptedException {
    Set<String> written =
        ranges.entrySet().stream()
            .filter(one -> one.getValue().startOffset() < one.getValue().endOffset())
            .map(one -> one.getKey().topic())
            .collect(Collectors.toSet());
    for (TopicFacts original : source.topics(written).values()) {
      if (original.hasOldMessageFormat()) {
        throw CommandException.failed(
            "%s has a message format from before Kafka 0.11 at the source, which has no transactions; raise its message.format.version there"
                .formatted(original.name()));
      }
    }
  }

  private Map<TopicPartition, Long> progress(Map<TopicPartition, BackCopier.Range> ranges)
      throws IOException, InterruptedException {
    Map<TopicPartition, Long> progress = new HashMap<>();
    read(source, Set.of(BackCopier.idOf(link)))
        .forEach((key, done) -> {
          BackCopier.Range range = ranges.get(key.partition());
          if (range != null
              && List.of(range.promotion(), range.begun()).contains(done.metadata())) {
            progress.put(key.partition(), done.offset());
          }
        });
    return progress;
  }

  Map<OffsetSync.Key, OffsetAndMetadata> read(Site site, Collection<String> groups)
      throws IOException, InterruptedException {
    return site.offsets().read(groups, Set.copyOf(Site.namesOf(topics)), false);
  }

  /** Clients that have started at the source may have written and committed more. */
  List<String> differences(Map<TopicPartition, BackCopier.Range> ranges, BackCopier copier)
      throws IOException, InterruptedException {
    List<String> differences = new ArrayList<>();
    Map<TopicPartition, Long> progress = progress(ranges);
    List<TopicPartition> longer =
        EpochEnds.ofLogs(local, topics).entrySet().stream()
            .filter(end -> end.getValue() > progress.getOrDefault(end.getKey(), 0L))
            .map(Map.Entry::getKey)
            .toList();
    if (!longer.isEmpty()) {
      differences.add(
          "%s has records here that were not copied; run the command again"
              .formatted(Phrases.firstAndCount(longer)));
    }
    List<TopicPartition> shorter =
        EpochEnds.ofLogs(source, topics).entrySet().stream()
            .filter(end -> end.getValue() < copier.writtenEnds().getOrDefault(end.getKey(), 0L))
            .map(Map.Entry::getKey)
            .toList();
    if (!shorter.isEmpty()) {
      differences.add(
          "the source has lost copied records of %s; copy them by hand"
              .formatted(Phrases.firstAndCount(shorter)));
    }
    var wanted = copier.committed();
    var found = read(source, groupsOf(wanted));
    Set<String> behind =
        groupsOf(filter(wanted, key -> offsetOf(found, key) < offsetOf(wanted, key)));
    behind.removeIf(source.offsets().members(behind)::hasMembers);
    if (!behind.isEmpty()) {
      differences.add(
          "the group %s has lower offsets at the source than were copied; reset it there, or it reads records again"
              .formatted(Phrases.firstAndCount(List.copyOf(behind))));
    }
    return differences;
  }

  /** Whether a copy of one of these fenced topics has begun and not finished. */
  boolean isInterrupted() throws IOException, InterruptedException {
    var progress = read(source, Set.of(BackCopier.idOf(link)));
    Map<TopicPartition, Long> ends = EpochEnds.ofLogs(local, topics);
    for (TopicFacts topic : topics) {
      String promotion = BackCopier.Range.promotionOf(topic);
      for (TopicPartition partition : topic.topicPartitions()) {
        OffsetAndMetadata done = progress.get(new OffsetSync.Key(BackCopier.idOf(link), partition));
        if (done != null
            && (done.metadata().equals(promotion + BackCopier.BEGUN)
                || (done.metadata().equals(promotion)
                    && done.offset() < ends.getOrDefault(partition, 0L)))) {
          return true;
        }
      }
    }
    return false;
  }
}
