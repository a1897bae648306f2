package dev.tidemark.cli.link;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.cli.common.Polling;
import dev.tidemark.link.MirrorPosition;
import dev.tidemark.link.MirrorStatus;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.server.link.GroupOffsets;
import dev.tidemark.server.link.LeaderReports;
import dev.tidemark.server.link.OffsetSites;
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
  private long lagMs;
  private long backlog = Long.MAX_VALUE;
  private final Duration timeout;
  private final Polling polling;

  ReversalCheck(Site local, Site source, List<TopicFacts> mirrors, Duration timeout) {
    this.timeout = timeout;
    this.polling = new Polling(timeout);
    this.local = local;
    this.source = source;
    this.mirrors = mirrors;
  }

  /** Returns whether the clusters were compared. */
  boolean run(LinkConfig link, Changes changes) throws InterruptedException {
    if (link.bytesPerSecond() == 0) {
      changes.note(
          "The link is paused, so the clusters were not compared. Resume it, and run the command again.");
      return false;
    }
    try {
      polling.until(this);
      OffsetSites sites = local.offsetsFrom(source, link.name());
      // The offsets need what was written while the backlog was copied.
      OffsetsWait.run(
          link,
          sites,
          mirrors,
          new Polling(timeout.plusMillis(2 * lagMs)),
          changes,
          due -> {
            due.apply();
            due.excuseGroupsWithMembers();
            GroupOffsets.requireNone(due.failures());
            TopicsCommand.noteKept(due.reading(), changes);
          });
    } catch (CommandException | IOException e) {
      changes.difference(
          "the topics are mirrors now, but differ from their source: %s; see 'tidemark link describe %s'"
              .formatted(FailureText.clause(e), link.name()));
    }
    return true;
  }

  @Override
  public @Nullable String missing() throws CommandException, IOException {

    if (ends.isEmpty()) {
      ends.putAll(EpochEnds.ofLogs(source, mirrors));
    }
    LeaderReports reports = LeaderReports.fetch(local.calls(), List.copyOf(ends.keySet()));
    String behind = null;
    long remaining = 0;
    lagMs = 0;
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
      lagMs = Math.max(lagMs, position.lagMs());
      // Without a lag, a log that is long enough may still end with its lost tail.
      if (position.lagMs() < 0 || position.highWatermark() < end.getValue()) {
        remaining += Math.max(0, end.getValue() - position.highWatermark());
        behind = "%s has not copied up to offset %d".formatted(end.getKey(), end.getValue());
      }
    }
    if (remaining < backlog) {
      polling.restart(); // the backlog of a long outage is no failure
    }
    backlog = remaining;
    return behind;
  }
}
