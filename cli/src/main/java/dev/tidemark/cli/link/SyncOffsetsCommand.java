package dev.tidemark.cli.link;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.Polling;
import dev.tidemark.link.OffsetSync;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.server.link.GroupOffsets;
import dev.tidemark.server.link.OffsetSites;
import dev.tidemark.server.link.TopicFacts;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tidemark link sync-offsets}. */
@Command(
    name = "sync-offsets",
    description =
        "Copies the offsets of the link's groups now, except in topics that a group's members read. A promoted topic must be named, and gets the missing and the higher ones.")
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
    List<TopicFacts> topics = selected(local);
    source.connect(link, other -> sync(link, local, other, topics, changes));
  }

  private void sync(
      LinkConfig link, Site local, Site other, List<TopicFacts> topics, Changes changes)
      throws CommandException, IOException, InterruptedException {
    Set<String> originals = Set.copyOf(Site.namesOf(SourceFence.originals(other, topics)));
    Map<TopicLink.State, List<TopicFacts>> byState =
        topics.stream()
            .filter(topic -> originals.contains(topic.name()))
            .collect(Collectors.groupingBy(topic -> topic.link().state()));
    List<TopicFacts> mirrors = byState.getOrDefault(TopicLink.State.MIRROR, List.of());
    if (toSource) {
      OffsetsReturn.run(link, local, other, mirrors, changes);
      return;
    }
    OffsetSites sites = local.offsetsFrom(other, name);
    OffsetsWait.run(
        link,
        sites,
        mirrors,
        new Polling(timeout),
        changes,
        mirrored -> {
          commit(
              mirrored.groups(),
              local,
              changes,
              () -> {
                mirrored.apply();
                mirrored.excuseGroupsWithMembers();
                GroupOffsets.requireNone(mirrored.failures());
              });
          GroupOffsets.requireNone(mirrored.failures());
          noteKept(mirrored.reading(), changes);
        });
    List<TopicFacts> promoted = byState.get(TopicLink.State.WRITABLE);
    // A group may have been reset or deleted here, which a run for a later wave must not undo.
    if (promoted != null && !named.isEmpty()) {
      var due = dueAfterPromotion(link, local, other, promoted, changes);
      commit(
          GroupOffsets.groupsOf(due),
          local,
          changes,
          () -> noteKept(commitUnlessRead(sites, due), changes));
    }
  }

  static void commit(Set<String> groups, Site target, Changes changes, Changes.Step step)
      throws CommandException, IOException, InterruptedException {
    if (!groups.isEmpty()) {
      changes.make(
          "commit the offsets of %s in %s".formatted(String.join(", ", groups), target.side()),
          step);
    }
  }

  private Map<OffsetSync.Key, OffsetAndMetadata> dueAfterPromotion(
      LinkConfig link, Site local, Site other, List<TopicFacts> promoted, Changes changes)
      throws IOException, InterruptedException {
    Set<String> topics = Set.copyOf(Site.namesOf(promoted));
    Map<TopicPartition, Long> shared = EpochEnds.ofCommonRecords(local, promoted, other, promoted);
    var offsets = other.offsets().read(other.offsets().groups(link.groups()), topics, false);
    offsets.keySet().removeIf(key -> !shared.containsKey(key.partition()));
    offsets.replaceAll((key, offset) -> {
      long end = requireNonNull(shared.get(key.partition()));
      return offset.offset() <= end ? offset : new OffsetAndMetadata(end, offset.metadata());
    });
    var own = local.offsets().read(GroupOffsets.groupsOf(offsets), topics, false);
    var due =
        GroupOffsets.filter(
            offsets, key -> GroupOffsets.offsetOf(own, key) < GroupOffsets.offsetOf(offsets, key));
    changes.noteOverwritten(GroupOffsets.filter(own, due::containsKey));
    return due;
  }
}
