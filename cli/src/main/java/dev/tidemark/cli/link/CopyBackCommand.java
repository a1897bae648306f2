package dev.tidemark.cli.link;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.Polling;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.link.GroupOffsets;
import dev.tidemark.server.link.LeaderReports;
import dev.tidemark.server.link.TopicFacts;
import dev.tidemark.server.tls.TlsErrors;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tidemark link copy-back}. */
@Command(
    name = "copy-back",
    description =
        "Goes back to Kafka after a promotion: fences the topics here, and copies their new records and their groups' offsets to the source. The new records get other offsets there.")
final class CopyBackCommand extends TopicsCommand {
  @Option(
      names = "--allow-active-groups",
      description = "Copy although a group that reads the topics has members here.")
  boolean allowActiveGroups;

  @Override
  void change(Site local, Changes changes)
      throws CommandException, IOException, InterruptedException {
    LinkConfig link = local.link(name);
    List<TopicFacts> promoted =
        selected(local).stream().filter(topic -> topic.link().isPromoted()).toList();
    if (promoted.isEmpty()) {
      throw CommandException.failed(
          "no topic was promoted; consumers go back with 'tidemark link sync-offsets %s --to-source'"
              .formatted(name));
    }
    source.connect(link, other -> copyBack(link, local, other, promoted, changes));
  }

  private void copyBack(
      LinkConfig link, Site local, Site other, List<TopicFacts> promoted, Changes changes)
      throws CommandException, IOException, InterruptedException {
    if (other.calls().isTidemark()) {
      throw CommandException.failed(
          "the source runs Tidemark, and can follow with the same offsets; see 'tidemark link reverse --help'");
    }
    List<TopicFacts> originals = SourceFence.originals(other, promoted);
    for (TopicFacts topic : promoted) {
      if (originals.stream()
          .noneMatch(
              one -> one.name().equals(topic.name()) && one.partitions() >= topic.partitions())) {
        throw CommandException.failed(
            "the source must have the original of %s, with at least %d partitions"
                .formatted(topic.name(), topic.partitions()));
      }
    }
    var offsets = requireIdleGroups(local, link.groups(), promoted, allowActiveGroups);
    offsets
        .keySet()
        .removeIf(
            key -> key.group().equals(BackCopier.idOf(name))); // mirrored from an earlier return
    Set<String> groups = GroupOffsets.groupsOf(offsets);
    Map<TopicPartition, BackCopier.Range> ranges = new LinkedHashMap<>();
    new Polling(timeout).until(() -> findRanges(local, other, promoted, ranges, true));
    new CopyBackChecks(name, local, other, promoted)
        .requirePossible(ranges, offsets, !named.isEmpty());
    try (BackCopier copier =
        new BackCopier(
            name, bootstrap.clientProperties(new Properties()), other, source.clientProperties())) {
      if (!changes.isDryRun()) {
        copier.begin(ranges);
      }
      fenceAndCopy(copier, local, other, promoted, groups, changes);
    } catch (KafkaException e) {
      throw CommandException.failed(
          "the copy stopped: %s; see docs/run/migrate.md#going-back, and run the command again"
              .formatted(TlsErrors.rootMessage(e)));
    }
  }

  private void fenceAndCopy(
      BackCopier copier,
      Site local,
      Site other,
      List<TopicFacts> promoted,
      Set<String> groups,
      Changes changes)
      throws CommandException, IOException, InterruptedException {
    Polling polling = new Polling(timeout);
    changes.make(
        "fence %s here".formatted(list(promoted)),
        () -> local.setState(promoted, TopicLink.State.FENCED, polling));
    Map<TopicPartition, BackCopier.Range> ranges = new LinkedHashMap<>();
    polling.until(() -> findRanges(local, other, promoted, ranges, changes.isDryRun()));
    ranges.forEach((partition, range) -> {
      if (range.startOffset() > range.sharedEndOffset()) {
        changes.note(
            "Retention has deleted the offsets %d to %d of %s."
                .formatted(range.sharedEndOffset(), range.startOffset() - 1, partition));
      }
    });
    SourceFence fence = new SourceFence(other);
    List<TopicFacts> fenced = fence.fenced(promoted);
    if (!fenced.isEmpty()) {
      changes.make(
          "lift the fence of %s at the source".formatted(list(fenced)),
          () -> fence.lift(fenced, polling));
    }
    long offsets =
        ranges.values().stream().mapToLong(range -> range.endOffset() - range.startOffset()).sum();
    changes.make(
        "copy the records in %d offsets, and the groups' offsets".formatted(offsets),
        () ->
            copy(
                copier, new CopyBackChecks(name, local, other, promoted), ranges, groups, changes));
  }

  private static @Nullable String findRanges(
      Site local,
      Site other,
      List<TopicFacts> promoted,
      Map<TopicPartition, BackCopier.Range> ranges,
      boolean isBeforeFence)
      throws IOException {
    Map<TopicPartition, Long> shared = EpochEnds.ofCopies(local, promoted);
    // Once retention has passed the promotion, that is only the log start offset.
    EpochEnds.ofLogs(other, promoted)
        .forEach((partition, end) -> shared.merge(partition, end, Math::min));
    LeaderReports reports = local.reports(promoted);
    for (TopicFacts topic : promoted) {
      for (TopicPartition partition : topic.topicPartitions()) {
        ReplicaStatus leader = reports.leaders().get(partition);
        if (leader == null
            || (!isBeforeFence && leader.lastStableOffset() < leader.logEndOffset())) {
          return partition
              + (leader == null
                  ? " has no leader"
                  : " has uncommitted records or an open transaction");
        }
        long sharedEnd = shared.getOrDefault(partition, 0L);
        ranges.put(
            partition,
            new BackCopier.Range(
                sharedEnd,
                Math.max(sharedEnd, leader.clientStartOffset()),
                leader.logEndOffset(),
                BackCopier.Range.promotionOf(topic),
                topic.link().state() == TopicLink.State.FENCED));
      }
    }
    return null;
  }

  private void copy(
      BackCopier copier,
      CopyBackChecks checks,
      Map<TopicPartition, BackCopier.Range> ranges,
      Set<String> groups,
      Changes changes)
      throws CommandException, IOException, InterruptedException {
    var offsets = checks.read(checks.local(), groups);
    long records = copier.copy(ranges, offsets, timeout);
    results.put("records", records);
    new Polling(timeout)
        .until(() -> {
          var now = checks.read(checks.local(), groups);
          checks.differences(ranges, copier).forEach(changes::difference);
          Set<String> late =
              GroupOffsets.groupsOf(
                  GroupOffsets.filter(
                      now,
                      key ->
                          GroupOffsets.offsetOf(now, key) != GroupOffsets.offsetOf(offsets, key)));
          if (!late.isEmpty() && !allowActiveGroups) {
            changes.difference(
                "the group %s has committed here during the copy; stop its consumers, and check its offsets at the source"
                    .formatted(Phrases.firstAndCount(List.copyOf(late))));
          }
          return null;
        });
    changes.note(
        "Copied %d records.%s"
            .formatted(
                records, changes.hasDifferences() ? "" : " Point the clients at the source."));
  }
}
