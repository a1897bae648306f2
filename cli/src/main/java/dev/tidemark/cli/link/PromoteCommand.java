package dev.tidemark.cli.link;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.link.OffsetSync;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.link.GroupOffsets;
import dev.tidemark.server.link.LeaderReports;
import dev.tidemark.server.link.TopicFacts;
import dev.tidemark.server.link.TopicSync;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tidemark link promote}. */
@Command(
    name = "promote",
    description =
        "Makes mirrors writable. It first fences the source and waits for its last records and group offsets, unless --force is given.")
final class PromoteCommand extends TopicsCommand {
  private static final Duration SWITCH_TIMEOUT = Duration.ofSeconds(30);

  @Option(
      names = "--force",
      description =
          "Do not contact the source. What the mirrors lack is lost, and a source that returns still takes writes.")
  boolean force;

  @Option(
      names = "--source-stopped",
      description = "Do not fence the source, because its producers are stopped.")
  boolean sourceStopped;

  @Option(
      names = "--allow-active-groups",
      description = "Promote although a group whose offsets follow has members at the source.")
  boolean allowActiveGroups;

  private @Nullable String lateRecords;

  @Override
  protected void validateArguments() throws CommandException {
    if (force && (sourceStopped || allowActiveGroups)) {
      throw CommandException.usage(
          "--force does not contact the source; remove --source-stopped and --allow-active-groups");
    }
  }

  @Override
  void change(Site local, Changes changes)
      throws CommandException, IOException, InterruptedException {
    LinkConfig link = local.link(name);
    List<TopicFacts> topics = selected(local);
    List<TopicFacts> mirrors = topics.stream().filter(topic -> topic.link().isMirror()).toList();
    if (mirrors.size() < topics.size()) {
      changes.note(
          "Promoted before: %s."
              .formatted(list(topics.stream().filter(topic -> !topic.link().isMirror()).toList())));
    }
    if (!force) {
      source.connect(link, other -> promotePlanned(link, local, other, topics, mirrors, changes));
    } else if (!mirrors.isEmpty()) {
      List<PromotedPartition> partitions =
          ForcedPromotion.run(local, mirrors, changes, new Polling(timeout));
      results.put("partitions", partitions);
      if (printsText()) {
        PromotedPartition.print(partitions);
      }
      changes.note(
          "If the source returns, stop its writers at once: tidemark link fence %s%s --source-command-config FILE"
              .formatted(name, bootstrap.asOption()));
    }
  }

  private void promotePlanned(
      LinkConfig link,
      Site local,
      Site other,
      List<TopicFacts> topics,
      List<TopicFacts> mirrors,
      Changes changes)
      throws CommandException, IOException, InterruptedException {
    for (TopicFacts topic : topics) {
      if (topic.link().state() == TopicLink.State.FENCED) {
        throw CommandException.failed(
            "%s is fenced here, so another cluster has taken it over; see 'tidemark link reverse --help'"
                .formatted(topic.name()));
      }
    }
    if (named.isEmpty()) {
      requireAllMirrored(TopicSync.plan(link, other.admin(), local.admin()));
    }
    if (!mirrors.isEmpty()) {
      drain(link, local, other, mirrors, changes);
      // From here on the fence stays, whatever fails: the request may have taken effect.
      changes.make(
          "promote " + list(mirrors),
          () -> local.setState(mirrors, TopicLink.State.WRITABLE, new Polling(SWITCH_TIMEOUT)));
    }
    if (!sourceStopped) {
      // After a forced promotion, or after another run has given up and lifted the fence.
      fenceTheRest(
          other,
          changes.isDryRun()
              ? topics.stream().filter(topic -> !topic.link().isMirror()).toList()
              : topics,
          changes);
    }
    if (!changes.isDryRun() && !topics.isEmpty()) {
      findLateRecords(local, other, Site.namesOf(topics), Site.namesOf(mirrors), changes);
    }
  }

  private void requireAllMirrored(TopicSync plan) throws CommandException {
    if (!plan.newTopics().isEmpty()) {
      throw CommandException.failed(
          "%s has no mirror yet; see 'tidemark link describe %s', or name the topics to promote"
              .formatted(Phrases.firstAndCount(plan.newTopics()), name));
    }
    if (!plan.problems().isEmpty()) {
      throw CommandException.failed(plan.problems().get(0) + " Or name the topics to promote.");
    }
  }

  private static void fenceTheRest(Site other, List<TopicFacts> promoted, Changes changes)
      throws CommandException, IOException, InterruptedException {
    SourceFence fence = new SourceFence(other);
    List<TopicFacts> open = SourceFence.originals(other, promoted);
    open.removeAll(fence.fenced(open));
    if (!open.isEmpty()) {
      fence.requirePossible(open);
      changes.make(
          "fence %s at the source".formatted(list(open)),
          () -> fence.raise(open, new Polling(SWITCH_TIMEOUT)));
    }
  }

  /**
   * Fences the source and copies all that it has. Lifts a fence that it has raised if that fails.
   */
  private void drain(
      LinkConfig link, Site local, Site other, List<TopicFacts> mirrors, Changes changes)
      throws CommandException, IOException, InterruptedException {
    List<TopicFacts> originals = SourceFence.originals(other, mirrors);
    LeaderReports reports = local.reports(mirrors);
    for (TopicPartition partition : TopicFacts.partitionsOf(mirrors)) {
      CatchUpWait.requireRunning(partition, reports.mirror(partition));
    }
    if (originals.size() < mirrors.size()) {
      List<String> gone = new ArrayList<>(Site.namesOf(mirrors));
      gone.removeAll(Site.namesOf(originals));
      throw CommandException.failed(
          "the source no longer has the original of %s, which can only be promoted with --force"
              .formatted(Phrases.firstAndCount(gone)));
    }
    Set<String> unused = requireIdleGroups(other, link.groups(), mirrors, allowActiveGroups);
    List<String> shareGroups = other.offsets().shareGroups(".*");
    if (!shareGroups.isEmpty()) {
      System.err.printf(
          "The state of share groups is not copied (%s). Before their consumers move, set their start offsets here with 'tidemark group reset-offsets --share'.%n",
          Phrases.firstAndCount(shareGroups));
    }
    Polling polling = new Polling(timeout);
    SourceFence fence = new SourceFence(other);
    List<TopicFacts> raised = new ArrayList<>();
    if (!sourceStopped) {
      fence.requirePossible(originals);
      raised.addAll(originals);
      raised.removeAll(fence.fenced(originals));
    }
    try {
      if (!sourceStopped) {
        changes.make(
            "fence %s at the source".formatted(list(originals)),
            () -> fence.raise(originals, polling));
      }
      changes.make(
          "copy the source's last records",
          () -> polling.until(new CatchUpWait(link, local, other, mirrors)));
      if (!link.groups().isEmpty()) {
        changes.make(
            "copy the groups' last offsets",
            () -> copyOffsets(link, local, other, mirrors, changes, polling));
      }
    } catch (CommandException | IOException | KafkaException e) {
      throw CommandException.failed(
          FailureText.clause(e)
              + "; nothing was promoted"
              + liftAfterFailure(fence, local, raised));
    }
  }

  private String liftAfterFailure(SourceFence fence, Site local, List<TopicFacts> raised)
      throws InterruptedException {
    if (raised.isEmpty()) {
      return sourceStopped
          ? ""
          : ", and the source stays fenced until 'tidemark link unfence %s'".formatted(name);
    }
    try {
      // Another run of this command may have promoted some meanwhile.
      Map<String, TopicFacts> now = local.topics(Site.namesOf(raised));
      fence.lift(
          raised.stream()
              .filter(one -> !now.containsKey(one.name()) || now.get(one.name()).link().isMirror())
              .toList(),
          new Polling(SWITCH_TIMEOUT));
      return ", and the source takes writes again";
    } catch (CommandException | IOException | KafkaException e) {
      return ", but the source may stay fenced until 'tidemark link unfence %s'".formatted(name);
    }
  }

  /**
   * The data is complete, so the offsets need not wait for it, but for the last transactions' ends.
   */
  private static void copyOffsets(
      LinkConfig link,
      Site local,
      Site other,
      List<TopicFacts> mirrors,
      Changes changes,
      Polling polling)
      throws CommandException, IOException, InterruptedException {
    Set<String> topics = Set.copyOf(Site.namesOf(mirrors));
    polling.until(
        () -> {
          List<String> groups = other.offsets().groups(link.groups());
          var offsets = other.offsets().read(groups, topics, false);
          if (!offsets.equals(other.offsets().read(groups, topics, true))) {
            return "a group's offsets are changing at the source";
          }
          OffsetSync rules = new OffsetSync();
          rules.onRead(offsets, 0);
          Set<TopicPartition> partitions =
              offsets.keySet().stream().map(OffsetSync.Key::partition).collect(Collectors.toSet());
          var own = local.offsets().read(GroupOffsets.groupsOf(offsets), topics, false);
          requireCommitted(local.offsets().commit(rules.due(partitions, own)), changes);
          own.entrySet()
              .removeIf(
                  one ->
                      one.getValue().offset()
                          <= offsets.getOrDefault(one.getKey(), one.getValue()).offset());
          for (String group : GroupOffsets.groupsOf(own)) {
            changes.note(
                "The group %s is further here than at the source, and stays so. Reset it if it has not read here."
                    .formatted(group));
          }
          return null;
        });
  }

  /** A super user passes the fence at Kafka, and {@code --source-stopped} may be wrong. */
  private void findLateRecords(
      Site local, Site other, List<String> names, List<String> justDrained, Changes changes)
      throws CommandException, IOException, InterruptedException {
    List<TopicFacts> promoted =
        local.topics(names).values().stream()
            .filter(topic -> topic.link().state() == TopicLink.State.WRITABLE)
            .toList();
    List<TopicFacts> originals = SourceFence.originals(other, promoted);
    List<TopicPartition> unknown = new ArrayList<>();
    new Polling(SWITCH_TIMEOUT)
        .until(
            () -> {
              Map<TopicPartition, Long> copied = EpochEnds.ofCopies(local, promoted);
              Map<TopicPartition, Long> common =
                  EpochEnds.ofCommonRecords(local, promoted, other, originals);
              List<TopicPartition> longer =
                  EpochEnds.ofLogs(other, originals).entrySet().stream()
                      .filter(end -> end.getValue() > common.getOrDefault(end.getKey(), 0L))
                      .map(Map.Entry::getKey)
                      .toList();
              unknown.clear();
              unknown.addAll(EpochEnds.inexact(local, copied));
              unknown.removeIf(key -> justDrained.contains(key.topic()));
              lateRecords = longer.isEmpty() ? null : Phrases.firstAndCount(longer);
              return null;
            });
    if (!unknown.isEmpty()) {
      changes.note(
          "%s has deleted the records from before its promotion, so it is unknown whether the source has others."
              .formatted(Phrases.firstAndCount(unknown)));
    } else if (lateRecords == null) {
      changes.note("Nothing was lost. Point the clients at this cluster.");
    }
  }

  @Override
  void afterOutput() throws CommandException {
    if (lateRecords != null) {
      throw CommandException.failed(
          "the topics are promoted, but the source has records in %s that this cluster lacks; stop whoever writes there, and copy those records by hand"
              .formatted(lateRecords));
    }
  }
}
