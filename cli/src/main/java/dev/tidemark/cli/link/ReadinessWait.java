package dev.tidemark.cli.link;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.Polling;
import dev.tidemark.link.MirrorPosition;
import dev.tidemark.link.MirrorProblem;
import dev.tidemark.link.MirrorStatus;
import dev.tidemark.link.OffsetSync;
import dev.tidemark.server.link.LeaderReports;
import dev.tidemark.server.link.TopicFacts;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Waits until a fence would be brief: every mirror copies, is nearly caught up, and has seen the
 * end of the transactions that were open when the wait began.
 */
final class ReadinessWait implements Polling.Check {
  private static final long BRIEF_LAG_MS = 5_000;

  /** Brokers notice a corrected link file or right within this time. */
  private static final long REPAIR_MS = 10_000;

  private final Site local;
  private final Site source;
  private final List<TopicFacts> mirrors;
  private final long maxLagMs;
  private final long startMs = LeaderReports.nowMs();
  private final OffsetSync marks = new OffsetSync();

  ReadinessWait(Site local, Site source, List<TopicFacts> mirrors, Duration timeout) {
    // A steady lag is no obstacle if it drains well within the timeout.
    this.maxLagMs = Math.max(BRIEF_LAG_MS, timeout.toMillis() / 2);
    this.local = local;
    this.source = source;
    this.mirrors = mirrors;
    marks.onRead(Map.of(), startMs);
  }

  @Override
  public @Nullable String missing() throws CommandException, IOException {
    List<TopicPartition> partitions = List.copyOf(EpochEnds.ofLogs(source, mirrors).keySet());
    LeaderReports reports = LeaderReports.fetch(local.calls(), partitions);
    Map<TopicPartition, MirrorPosition> positions = new LinkedHashMap<>();
    for (TopicPartition partition : partitions) {
      MirrorStatus mirror = reports.mirror(partition);
      CatchUpWait.requireRunning(partition, mirror);
      String failure = CatchUpWait.failureOf(partition, mirror);
      if (failure != null) {
        if (needsOperator(mirror) && reports.askedAtMs() - startMs > REPAIR_MS) {
          throw CommandException.failed(failure);
        }
        return failure;
      }
      MirrorPosition position = reports.position(partition);
      if (position.lagMs() < 0 || position.lagMs() > maxLagMs) {
        return partition + " has not caught up; wait for that with 'tidemark link describe --wait'";
      }
      positions.put(partition, position);
    }
    TopicPartition awaited = marks.awaited(positions, reports.askedAtMs());
    if (awaited == null) {
      return null;
    }
    MirrorPosition position = reports.position(awaited);
    return position.lastStableOffset() < position.highWatermark()
        ? OpenTransactions.describe(awaited, position.lastStableOffset())
        : awaited + " has not been compared with the source";
  }

  private static boolean needsOperator(@Nullable MirrorStatus mirror) {
    MirrorProblem problem = mirror == null ? null : mirror.problem();
    return problem != null
        && problem.kind() != MirrorProblem.Kind.UNREACHABLE
        && problem.kind() != MirrorProblem.Kind.SOURCE_UNAVAILABLE;
  }
}
