package dev.tidemark.cli.link;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.Polling;
import dev.tidemark.link.MirrorProblem;
import dev.tidemark.link.MirrorStatus;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.server.link.LeaderReports;
import dev.tidemark.server.link.TopicFacts;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Waits until mirrors have the whole logs of a source that takes no more writes. */
final class CatchUpWait implements Polling.Check {
  /** A write that passed the source's checks just before the fence lands within this time. */
  private static final long QUIET_MS = 2_000;

  private final LinkConfig link;
  private final Site local;
  private final Site source;
  private final List<TopicFacts> mirrors;
  private final long startMs = LeaderReports.nowMs();
  private Map<TopicPartition, Long> ends = Map.of();
  private long unchangedSinceMs;

  CatchUpWait(LinkConfig link, Site local, Site source, List<TopicFacts> mirrors) {
    this.link = link;
    this.local = local;
    this.source = source;
    this.mirrors = mirrors;
  }

  @Override
  public @Nullable String missing() throws CommandException, IOException, InterruptedException {

    Map<TopicPartition, Long> current = EpochEnds.ofLogs(source, mirrors);
    if (!current.equals(ends)) {
      ends = current;
      unchangedSinceMs = LeaderReports.nowMs();
    }
    LeaderReports reports = LeaderReports.fetch(local.calls(), List.copyOf(ends.keySet()));
    for (Map.Entry<TopicPartition, Long> end : ends.entrySet()) {
      String missing = missingIn(end.getKey(), end.getValue(), reports);
      if (missing != null) {
        return missing;
      }
    }
    return null;
  }

  /**
   * Waits until the source has been quiet for long enough. Returns false if it has taken records
   * since the mirrors caught up.
   */
  boolean staysComplete(Polling polling)
      throws CommandException, IOException, InterruptedException {
    Map<TopicPartition, Long> copied = ends;
    Thread.sleep(Math.max(0, unchangedSinceMs + QUIET_MS - LeaderReports.nowMs()));
    polling.until(() -> {
      long askedAtMs = LeaderReports.nowMs();
      String missing = missing();
      return missing == null && askedAtMs - unchangedSinceMs < QUIET_MS
          ? "the source has just taken records; stop any super user that writes to it"
          : missing;
    });
    return ends.equals(copied);
  }

  private @Nullable String missingIn(TopicPartition partition, long end, LeaderReports reports)
      throws CommandException {
    MirrorStatus mirror = reports.mirror(partition);
    requireRunning(partition, mirror);
    String failure = failureOf(partition, mirror);
    if (failure != null) {
      return failure;
    }
    String obstacle =
        reports.position(partition).obstacleToPromotion(end, reports.askedAtMs() - startMs);
    return obstacle == null
        ? null
        : partition + " " + obstacle + (link.bytesPerSecond() == 0 ? "; the link is paused" : "");
  }

  static void requireRunning(TopicPartition partition, @Nullable MirrorStatus mirror)
      throws CommandException {
    if (mirror != null && mirror.hasStopped()) {
      throw CommandException.failed(
          "%s cannot catch up, so it can only be promoted with --force: %s"
              .formatted(partition, requireNonNull(mirror.problem()).message()));
    }
  }

  /** Why a mirror does not copy; null if it does. */
  static @Nullable String failureOf(TopicPartition partition, @Nullable MirrorStatus mirror) {
    if (mirror == null) {
      return partition + " has no leader in this cluster";
    }
    MirrorProblem problem = mirror.problem();
    return problem == null
        ? null
        : partition + " is not copying: " + problem.message().replaceFirst("\\.$", "");
  }
}
