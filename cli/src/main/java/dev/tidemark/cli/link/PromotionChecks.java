package dev.tidemark.cli.link;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.link.LeaderReports;
import dev.tidemark.server.link.TopicFacts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.TopicPartition;

/** The preconditions of a planned promotion that waiting does not change. */
final class PromotionChecks {
  private PromotionChecks() {}

  static void requireNotTakenOver(Site other, List<TopicFacts> topics)
      throws CommandException, IOException, InterruptedException {
    List<TopicFacts> promoted = topics.stream().filter(one -> !one.link().isMirror()).toList();
    for (TopicFacts topic : promoted) {
      if (topic.link().state() == TopicLink.State.FENCED) {
        throw CommandException.failed(
            "%s is fenced here, so another cluster has taken it over; name the other topics to promote them, or see 'tidemark link reverse --help'"
                .formatted(topic.name()));
      }
    }
    var movedBack = SourceFence.movedBack(promoted, SourceFence.originals(other, promoted));
    if (!movedBack.isEmpty()) {
      throw CommandException.failed(
          "%s has been promoted at the source since; see 'tidemark link reverse --help'"
              .formatted(Phrases.firstAndCount(Site.namesOf(movedBack))));
    }
  }

  /** Returns the source's topics. Fails if a mirror has stopped for good. */
  static List<TopicFacts> originals(Site local, Site other, List<TopicFacts> mirrors)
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
    return originals;
  }

  static void requireNoDeletedRecords(Site local, Site other, List<TopicFacts> originals)
      throws CommandException, IOException, InterruptedException {
    List<TopicPartition> lost =
        LaterStarts.find(local, other, originals, EpochEnds.ofLogs(other, originals)).lost();
    if (!lost.isEmpty()) {
      throw CommandException.failed(
          "the mirror %s; delete its topic here so that the link copies it again, or give --allow-deleted-records"
              .formatted(LaterStarts.clause(lost, "are")));
    }
  }

  /** A fence at Tidemark starts a leader epoch, after which even a complete mirror must fetch. */
  static void requireNoFetchIfPaused(
      LinkConfig link, Site local, Site other, List<TopicFacts> originals)
      throws CommandException, IOException, InterruptedException {
    if (link.bytesPerSecond() > 0) {
      return;
    }
    LeaderReports reports = local.reports(originals);
    if ((other.calls().isTidemark()
            && new SourceFence(other).fenced(originals).size() < originals.size())
        || EpochEnds.ofLogs(other, originals).entrySet().stream()
            .anyMatch(end -> reports.position(end.getKey()).logEndOffset() != end.getValue())) {
      throw CommandException.failed(
          "the link is paused; resume it with 'tidemark link alter %s --rate unlimited'"
              .formatted(link.name()));
    }
  }
}
