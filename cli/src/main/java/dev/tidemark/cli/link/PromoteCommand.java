package dev.tidemark.cli.link;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.cli.common.Polling;
import dev.tidemark.link.SyncStatus;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.link.LeaderReports;
import dev.tidemark.server.link.TopicFacts;
import dev.tidemark.server.link.TopicSync;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tidemark link promote}. */
@Command(
    name = "promote",
    description =
        "Makes mirrors writable. It first checks that they are ready, fences the source and waits for its last records and group offsets, unless --force is given.")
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
      description =
          "Promote although a group whose offsets follow reads the topics at the source, or reads them here without those offsets.")
  boolean allowActiveGroups;

  @Option(
      names = "--allow-deleted-records",
      description =
          "Promote although a mirror has deleted records that are within their retention at the source.")
  boolean allowDeletedRecords;

  @Override
  protected void validateArguments() throws CommandException {
    if (force && (sourceStopped || allowActiveGroups || allowDeletedRecords)) {
      throw CommandException.usage(
          "--force does not contact the source; remove --source-stopped, --allow-active-groups and --allow-deleted-records");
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
      if (!changes.isDryRun()) {
        new ForcedTopics(local, name).add(Site.namesOf(mirrors), changes);
      }
      LeaderReports before = local.reports(mirrors);
      List<PromotedPartition> partitions =
          ForcedPromotion.run(local, mirrors, before, changes, new Polling(timeout));
      results.put("partitions", partitions);
      if (printsText()) {
        PromotedPartition.print(partitions);
      }
      reportOffsets(link, before, changes);
      changes.note(
          "If the source returns, stop its writers at once: tidemark link fence %s%s --source-command-config FILE"
              .formatted(name, bootstrap.asOption()));
    }
  }

  private void reportOffsets(LinkConfig link, LeaderReports before, Changes changes) {
    SyncStatus sync = before.sync(name);
    if (link.groups().isEmpty()) {
      changes.note("The link has no groups, so it has copied no offsets.");
    } else if (sync == null || sync.offsetsAgeMs() < 0) {
      changes.note(
          "The age of the group offsets is unknown, and groups may have none. Check them before their consumers start.");
    } else {
      results.put("offsetsAgeMs", sync.offsetsAgeMs());
      changes.note(
          "The group offsets are as of %s s ago."
              .formatted(Phrases.number(sync.offsetsAgeMs() / 1000.0)));
    }
    List<TopicPartition> passed = ForcedPromotion.stragglers(before);
    if (!link.groups().isEmpty() && link.bytesPerSecond() > 0 && !passed.isEmpty()) {
      changes.note(
          "Some offsets may not have waited for %s, which lagged. Rewind the groups whose applications write to it."
              .formatted(Phrases.firstAndCount(passed)));
    }
    if (sync != null) {
      sync.problems().forEach(problem -> changes.note("The link reports: " + problem));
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
    PromotionChecks.requireNotTakenOver(other, topics);
    List<TopicFacts> promoted = topics.stream().filter(topic -> !topic.link().isMirror()).toList();
    TopicSync plan = TopicSync.plan(link, other.admin(), local.admin());
    if (named.isEmpty()) {
      requireAllMirrored(plan);
    }
    var offsets =
        new PromotionOffsets(
            link, local.offsetsFrom(other, name), mirrors, allowActiveGroups, changes);
    if (!mirrors.isEmpty()) {
      List<TopicFacts> originals = PromotionChecks.originals(local, other, mirrors);
      var left = LeftBehind.find(link, local, other, plan, Set.copyOf(Site.namesOf(mirrors)));
      results.put("leftBehind", left);
      left.forEach(item -> changes.note(item.sentence()));
      requireReady(link, local, other, originals, promoted, offsets);
      if (!changes.isDryRun()) {
        plan.copyConfigs(); // a large link's sync may not have seen the latest
      }
      drain(link, local, other, originals, offsets, changes);
      // From here on the fence stays, whatever fails: the request may have taken effect.
      changes.make(
          "promote " + list(mirrors),
          () -> local.setState(mirrors, TopicLink.State.WRITABLE, new Polling(SWITCH_TIMEOUT)));
    }
    if (!sourceStopped) {
      // After a forced promotion, or after another run has given up and lifted the fence.
      fenceTheRest(other, changes.isDryRun() ? promoted : topics, changes);
    }
    if (!changes.isDryRun() && !topics.isEmpty()) {
      try {
        verify(local, other, Site.namesOf(topics), Site.namesOf(mirrors), offsets, changes);
      } catch (CommandException | IOException e) {
        changes.difference(
            "the topics are promoted, but the clusters could not be compared: %s; run the command again"
                .formatted(FailureText.clause(e)));
      }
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
    open.removeAll(Set.copyOf(fence.fenced(open)));
    if (!open.isEmpty()) {
      fence.requirePossible(open);
      changes.make(
          "fence %s at the source".formatted(list(open)),
          () -> fence.raise(open, new Polling(SWITCH_TIMEOUT)));
    }
  }

  /** Finds what would fail the promotion, while the source still takes writes. */
  private void requireReady(
      LinkConfig link,
      Site local,
      Site other,
      List<TopicFacts> originals,
      List<TopicFacts> promoted,
      PromotionOffsets offsets)
      throws CommandException, InterruptedException {
    try {
      if (!sourceStopped) {
        PromotionChecks.requireNoFetchIfPaused(link, local, other, originals);
        SourceFence fence = new SourceFence(other);
        fence.requirePossible(originals);
        fence.requirePossible(SourceFence.originals(other, promoted));
      }
      local.validateState(originals, TopicLink.State.WRITABLE);
      var current = requireIdleGroups(other, link.groups(), originals, allowActiveGroups);
      Polling polling = new Polling(timeout);
      polling.until(new ReadinessWait(local, other, originals, timeout));
      if (!allowDeletedRecords) {
        polling.until(() -> {
          PromotionChecks.requireNoDeletedRecords(local, other, originals);
          return null;
        });
      }
      offsets.prepare(current, polling);
    } catch (CommandException | IOException e) {
      throw CommandException.failed(
          FailureText.clause(e) + "; this run has fenced and promoted nothing");
    }
  }

  /**
   * Fences the source and copies all that it has. Lifts a fence that it has raised if that fails.
   */
  private void drain(
      LinkConfig link,
      Site local,
      Site other,
      List<TopicFacts> originals,
      PromotionOffsets offsets,
      Changes changes)
      throws CommandException, IOException, InterruptedException {
    Polling polling = new Polling(timeout);
    SourceFence fence = new SourceFence(other);
    List<TopicFacts> raised = new ArrayList<>();
    if (!sourceStopped) {
      raised.addAll(originals);
      raised.removeAll(Set.copyOf(fence.fenced(originals)));
    }
    try {
      if (!sourceStopped) {
        changes.make(
            "fence %s at the source".formatted(list(originals)),
            () -> fence.raise(originals, polling));
      }
      CatchUpWait catchUp = new CatchUpWait(link, local, other, originals);
      // The offsets are copied during the wait for late writes, and again if one has landed.
      do {
        changes.make("copy the source's last records", () -> polling.until(catchUp));
        if (!link.groups().isEmpty()) {
          changes.make("copy the groups' last offsets", () -> offsets.copyLast(polling));
        }
      } while (!changes.isDryRun() && !catchUp.staysComplete(polling));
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

  /** A super user passes the fence at Kafka, and {@code --source-stopped} may be wrong. */
  private void verify(
      Site local,
      Site other,
      List<String> names,
      List<String> justDrained,
      PromotionOffsets offsets,
      Changes changes)
      throws CommandException, IOException, InterruptedException {
    List<TopicFacts> promoted =
        local.topics(names).values().stream()
            .filter(topic -> topic.link().state() == TopicLink.State.WRITABLE)
            .toList();
    List<TopicFacts> originals = SourceFence.originals(other, promoted);
    List<TopicPartition> unknown = new ArrayList<>();
    List<LaterStarts> starts = new ArrayList<>();
    ForcedTopics records = new ForcedTopics(local, name);
    Set<String> forced = records.among(names);
    new Polling(SWITCH_TIMEOUT)
        .until(() -> {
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
          starts.add(LaterStarts.find(local, other, originals, common));
          offsets.verify(common, forced);
          if (!longer.isEmpty()) {
            changes.difference(
                "the topics are promoted, but the source has records in %s that this cluster lacks; stop whoever writes there, and copy those records by hand"
                    .formatted(Phrases.firstAndCount(longer)));
          }
          return null;
        });
    if (!changes.hasDifferences()) {
      records.remove(forced);
    }
    boolean lacksRecords = report(starts.getLast(), justDrained, changes);
    if (!unknown.isEmpty()) {
      changes.note(
          "%s has deleted the records from before its promotion, so it is unknown whether the source has others."
              .formatted(Phrases.firstAndCount(unknown)));
    } else if (!changes.hasDifferences()) {
      changes.note(
          (lacksRecords ? "" : "Nothing was lost. ") + "Point the clients at this cluster.");
    }
  }

  /** Returns whether there was anything to report. */
  private boolean report(LaterStarts starts, List<String> justDrained, Changes changes) {
    // A topic that was promoted earlier may have deleted them on purpose.
    if (!allowDeletedRecords
        && starts.lost().stream().anyMatch(key -> justDrained.contains(key.topic()))) {
      changes.difference(
          "the topics are promoted, but %s; copy those records by hand"
              .formatted(LaterStarts.clause(starts.lost(), "are")));
    } else if (!starts.lost().isEmpty()) {
      changes.note(LaterStarts.clause(starts.lost(), "are") + ".");
    }
    if (!starts.unknown().isEmpty()) {
      changes.note(
          LaterStarts.clause(starts.unknown(), "may be")
              + ". If you need them, copy them by hand before a reversal.");
    }
    return !starts.lost().isEmpty() || !starts.unknown().isEmpty();
  }
}
