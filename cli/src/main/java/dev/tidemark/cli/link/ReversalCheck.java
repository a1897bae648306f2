package dev.tidemark.cli.link;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.link.MirrorPosition;
import dev.tidemark.link.MirrorStatus;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.server.link.GroupOffsets;
import dev.tidemark.server.link.LeaderReports;
import dev.tidemark.server.link.OffsetChanges;
import dev.tidemark.server.link.TopicFacts;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Verifies that reversed topics reach the end offsets and group offsets that their new source has
 * when the check begins. What its clients write later does not count.
 */
final class ReversalCheck implements Polling.Check {
  private final Site local;
  private final Site source;
  private final List<TopicFacts> mirrors;
  private final Map<TopicPartition, Long> ends = new LinkedHashMap<>();
  private boolean isOnlyBehind;

  ReversalCheck(Site local, Site source, List<TopicFacts> mirrors) {
    this.local = local;
    this.source = source;
    this.mirrors = mirrors;
  }

  void run(LinkConfig link, Duration timeout, Changes changes) throws InterruptedException {
    if (link.bytesPerSecond() == 0) {
      changes.note("The link is paused, so the clusters were not compared.");
      return;
    }
    try {
      new Polling(timeout).until(this);
      OffsetChanges due =
          OffsetsWait.run(
              link, local.offsetsFrom(source, link.name()), mirrors, new Polling(timeout), changes);
      if (due != null) {
        due.apply();
        GroupOffsets.requireNone(due.failures());
        TopicsCommand.noteKept(due.reading(), changes);
      }
    } catch (CommandException | IOException e) {
      if (isOnlyBehind) { // the backlog of a long outage is no failure
        changes.note(
            "The mirrors are still copying, so the clusters were not compared. Wait with 'tidemark link describe %s --wait 1h'."
                .formatted(link.name()));
      } else {
        changes.difference(
            "the topics are mirrors now, but differ from their source: %s; see 'tidemark link describe %s'"
                .formatted(FailureText.clause(e), link.name()));
      }
    }
  }

  @Override
  public @Nullable String missing() throws CommandException, IOException {
    isOnlyBehind = false;
    if (ends.isEmpty()) {
      ends.putAll(EpochEnds.ofLogs(source, mirrors));
    }
    LeaderReports reports = LeaderReports.fetch(local.calls(), List.copyOf(ends.keySet()));
    String behind = null;
    for (var end : ends.entrySet()) {
      MirrorStatus mirror = reports.mirror(end.getKey());
      String failure = CatchUpWait.failureOf(end.getKey(), mirror);
      if (failure != null) {
        if (mirror != null && mirror.hasStopped()) {
          throw CommandException.failed(failure);
        }
        return failure;
      }
      MirrorPosition position = reports.position(end.getKey());
      // Without a lag, a log that is long enough may still end with its lost tail.
      if (position.lagMs() < 0 || position.highWatermark() < end.getValue()) {
        behind = "%s has not copied up to offset %d".formatted(end.getKey(), end.getValue());
      }
    }
    isOnlyBehind = behind != null;
    return behind;
  }
}
