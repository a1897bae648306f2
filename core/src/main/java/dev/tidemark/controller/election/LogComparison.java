package dev.tidemark.controller.election;

import static java.util.Objects.requireNonNull;

import dev.tidemark.metadata.ReplicaReport;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Compares the reported logs of a partition that has no in-sync or eligible replica to elect.
 *
 * <p>Usually each log is a prefix of the longest. If two logs diverge, the higher epoch alone does
 * not decide: a leader can commit records of an older epoch without appending any of its own. One
 * branch wins only if there is evidence that it was the live branch, the one that the last leader
 * had, and no such evidence for the other. See
 * docs/internals/decisions/0021-elections-compare-logs.md.
 */
public final class LogComparison {
  private final List<Integer> replicas;
  private final List<Integer> lastLeader;
  private final Map<Integer, ReplicaReport> reports = new LinkedHashMap<>();

  /**
   * {@code lastLeader} is empty if unknown; {@code reportOf} returns null for a replica that has
   * not reported.
   */
  LogComparison(
      List<Integer> replicas,
      List<Integer> lastLeader,
      IntFunction<@Nullable ReplicaReport> reportOf) {
    this.replicas = replicas;
    this.lastLeader = lastLeader;
    for (int replica : replicas) {
      ReplicaReport report = reportOf.apply(replica);
      if (report != null) {
        reports.put(replica, report);
      }
    }
  }

  /** The replicas whose election truncates no record that may be committed. */
  public List<Integer> safeLeaders() {
    if (replicas.size() == 1) {
      return replicas;
    }
    return missing().isEmpty() ? ranked().stream().filter(this::coversAll).toList() : List.of();
  }

  /** All replicas, best first, for an unclean election. */
  List<Integer> ranked() {
    Comparator<Integer> worstFirst =
        Comparator.<Integer, Boolean>comparing(replica -> !isOffline(replica))
            .thenComparing(this::coversAll)
            .thenComparingLong(replica -> coversAll(replica) ? startRank(replica) : 0)
            .thenComparing(
                reports::get,
                Comparator.nullsFirst(
                    Comparator.comparingInt(ReplicaReport::lastEpoch)
                        .thenComparingLong(ReplicaReport::logEndOffset)
                        .thenComparing(ReplicaReport::isHealthy)));
    return replicas.stream().sorted(worstFirst.reversed()).toList();
  }

  /**
   * Ranks logs that end alike. A higher log start offset is better, so that no deletion is undone,
   * unless no leader has set it: followers of releases before 0.3.0 delete by their own clocks.
   * That is assumed if no other replica has it, and the last leader or two others still have
   * records.
   */
  long startRank(int replica) {
    long startOffset = report(replica).logStartOffset();
    List<Integer> others =
        reports.keySet().stream()
            .filter(id -> id != replica && !isOffline(id) && report(id).logEndOffset() > 0)
            .toList();
    boolean isIncomplete =
        !lastLeader.contains(replica)
            && others.stream().allMatch(id -> report(id).logStartOffset() < startOffset)
            && (others.size() > 1 || others.stream().anyMatch(lastLeader::contains));
    return isIncomplete ? -1 : startOffset;
  }

  /** Whether the replica has reported that it has no log to serve. */
  boolean isOffline(int replica) {
    ReplicaReport report = reports.get(replica);
    return report != null && !report.isOnline();
  }

  /** The replicas whose logs are unknown, and so may be better than all reported logs. */
  public List<Integer> missing() {
    return replicas.stream().filter(this::isMissing).toList();
  }

  private boolean isMissing(int replica) {
    ReplicaReport report = reports.get(replica);
    return report == null || report.status() == ReplicaReport.Status.UNAVAILABLE;
  }

  private boolean coversAll(int candidate) {
    return reports.containsKey(candidate)
        && !isOffline(candidate)
        && reports.keySet().stream().allMatch(other -> covers(candidate, other));
  }

  private boolean covers(int candidate, int other) {
    ReplicaReport own = report(candidate);
    ReplicaReport theirs = report(other);
    if (!theirs.isOnline()) {
      return own.logEndOffset() >= theirs.highWatermark();
    }
    long commonEnd = own.commonEndOffset(theirs);
    return commonEnd == theirs.logEndOffset()
        || (commonEnd < own.logEndOffset()
            && isLiveBranch(candidate, theirs, commonEnd)
            && !isLiveBranch(other, own, commonEnd));
  }

  /** Whether the replica's log diverges from another one that is shown to be the live branch. */
  boolean isDeadBranch(int replica) {
    ReplicaReport own = report(replica);
    return reports.keySet().stream()
        .filter(other -> !isOffline(other))
        .anyMatch(other ->
            report(other).commonEndOffset(own) < own.logEndOffset() && covers(other, replica));
  }

  private boolean isLiveBranch(int replica, ReplicaReport rival, long divergingOffset) {
    ReplicaReport report = report(replica);
    // Having led last is not enough if the rival is provably live with a later epoch: the last
    // leader may have been restored from a backup.
    boolean isSuperseded =
        rival.lastEpoch() > report.lastEpoch() && provesLive(rival, divergingOffset);
    return provesLive(report, divergingOffset) || (lastLeader.contains(replica) && !isSuperseded);
  }

  private static boolean provesLive(ReplicaReport report, long divergingOffset) {
    // Losing the leader raised the epoch by one, so the previous epoch is the last leader's.
    return report.highWatermark() > divergingOffset
        || report.lastEpoch() == report.leaderEpoch() - 1;
  }

  private ReplicaReport report(int replica) {
    return requireNonNull(reports.get(replica));
  }

  /** One clause per replica, for an operator. */
  public String describe() {
    return replicas.stream()
        .map(replica -> "broker " + replica + " " + describe(reports.get(replica)))
        .collect(Collectors.joining("; "));
  }

  private static String describe(@Nullable ReplicaReport report) {
    if (report == null) {
      return "has not reported";
    }
    return switch (report.status()) {
      case ONLINE, DRAINED, READ_ONLY ->
          "has epoch %d, LEO %d, HW %d"
              .formatted(report.lastEpoch(), report.logEndOffset(), report.highWatermark());
      case LOST -> "has a damaged or missing log that had HW " + report.highWatermark();
      case UNAVAILABLE -> "cannot open its log";
    };
  }
}
