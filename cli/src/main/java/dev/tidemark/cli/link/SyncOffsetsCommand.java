package dev.tidemark.cli.link;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.link.MirrorStatus;
import dev.tidemark.link.OffsetSync;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.server.link.GroupOffsets;
import dev.tidemark.server.link.LeaderReports;
import dev.tidemark.server.link.OffsetCopy;
import dev.tidemark.server.link.TopicFacts;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tidemark link sync-offsets}. */
@Command(
    name = "sync-offsets",
    description =
        "Copies the offsets of the link's groups now, where they are higher. A group with members keeps its own.")
final class SyncOffsetsCommand extends TopicsCommand {
  @Option(
      names = "--to-source",
      description =
          "Copy from this cluster to the source, for consumers that go back before a promotion.")
  boolean toSource;

  @Override
  void change(Site local, Changes changes)
      throws CommandException, IOException, InterruptedException {
    LinkConfig link = local.link(name);
    if (link.groups().isEmpty()) {
      throw CommandException.failed(
          "the link has no groups; set them with 'tidemark link alter %s --groups REGEX'"
              .formatted(name));
    }
    List<TopicFacts> topics =
        selected(local).stream().filter(topic -> topic.link().isMirror()).toList();
    source.connect(
        link,
        other -> {
          List<String> running = Site.namesOf(SourceFence.originals(other, topics));
          List<TopicFacts> mirrors =
              topics.stream().filter(topic -> running.contains(topic.name())).toList();
          Map<OffsetSync.Key, OffsetAndMetadata> due =
              toSource
                  ? dueAtSource(link, local, other, mirrors)
                  : dueHere(link, local, other, mirrors);
          if (!due.isEmpty()) {
            Site target = toSource ? other : local;
            changes.make(
                "commit the offsets of %s in %s"
                    .formatted(String.join(", ", GroupOffsets.groupsOf(due)), target.side()),
                () -> requireCommitted(target.offsets().commit(due), changes));
          }
        });
  }

  private Map<OffsetSync.Key, OffsetAndMetadata> dueHere(
      LinkConfig link, Site local, Site other, List<TopicFacts> mirrors)
      throws CommandException, IOException, InterruptedException {
    OffsetCopy copy = new OffsetCopy(new OffsetSync(), other.admin(), local.admin(), local.calls());
    copy.read(link, mirrors);
    Map<OffsetSync.Key, OffsetAndMetadata> due = new HashMap<>();
    new Polling(timeout)
        .until(
            () -> {
              var found = copy.due(mirrors);
              if (found == null) {
                return copy.awaited()
                    + " lacks records or transaction markers that the offsets depend on";
              }
              due.putAll(found);
              return null;
            });
    return due;
  }

  private static Map<OffsetSync.Key, OffsetAndMetadata> dueAtSource(
      LinkConfig link, Site local, Site other, List<TopicFacts> mirrors)
      throws IOException, InterruptedException {
    Set<String> topics = Set.copyOf(Site.namesOf(mirrors));
    var offsets = local.offsets().read(local.offsets().groups(link.groups()), topics, false);
    LeaderReports reports = local.reports(mirrors);
    OffsetSync rules = new OffsetSync();
    rules.onRead(offsets, 0);
    // The offsets of a mirror that has diverged name other records at the source.
    Set<TopicPartition> same = new HashSet<>(reports.leaders().keySet());
    same.removeIf(
        key -> Optional.ofNullable(reports.mirror(key)).map(MirrorStatus::hasStopped).orElse(true));
    return rules.due(same, other.offsets().read(GroupOffsets.groupsOf(offsets), topics, false));
  }
}
