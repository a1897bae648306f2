package dev.tidemark.controller.election;

import dev.tidemark.metadata.ReplicaReport;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Chooses the leader of a partition under quorum commit, from the logs that its replicas reported
 * after they had stopped following.
 *
 * <p>At most {@code slack} members of ISR and ELR lack any given committed record. So a member
 * whose log covers the logs of {@code slack} other members has all committed records. See
 * docs/internals/decisions/0029-quorum-commit.md.
 */
final class QuorumElection {
  private static final Comparator<ReplicaReport> POSITION =
      Comparator.comparingInt(ReplicaReport::lastEpoch)
          .thenComparingLong(ReplicaReport::logEndOffset);

  private final PartitionChange partition;
  private final PartitionChange.Facts facts;

  /** ISR and ELR, in assignment order. */
  private final List<Integer> members;

  private final Map<Integer, ReplicaReport> logs = new LinkedHashMap<>();

  QuorumElection(PartitionChange partition, PartitionChange.Facts facts) {
    this.partition = partition;
    this.facts = facts;
    this.members =
        partition.replicas().stream()
            .filter(id -> partition.isr().contains(id) || partition.elr().contains(id))
            .toList();
    for (int replica : partition.replicas()) {
      ReplicaReport report = facts.report(replica);
      if (report != null && report.isOnline()) {
        logs.put(replica, report);
      }
    }
  }

  /** The leader to elect now, or none while more reports are needed. */
  LeaderChoice choose() {
    Optional<Integer> qualified = firstQualified();
    if (qualified.isPresent()) {
      return awaitsPreferred(qualified.get())
          ? LeaderChoice.NONE
          : new LeaderChoice(qualified.get(), false);
    }
    if (facts.allowsUncleanElection() && haveReported(partition.replicas())) {
      return chooseUncleanly();
    }
    // If a member qualifies but is not running, the partition waits for it.
    return members.stream().noneMatch(this::qualifies)
        ? LeaderChoice.byComparison(partition.logs(), partition::isActive)
        : LeaderChoice.NONE;
  }

  /**
   * The best active replica according to the reports so far, even if it lacks committed records.
   */
  LeaderChoice chooseUncleanly() {
    List<Integer> present = logs.keySet().stream().filter(partition::isActive).toList();
    if (present.isEmpty()) {
      return partition.replicas().stream()
          .filter(id -> partition.isActive(id) && facts.report(id) == null)
          .findFirst()
          .map(id -> new LeaderChoice(id, true))
          .orElse(LeaderChoice.NONE);
    }
    return firstQualified()
        .map(id -> new LeaderChoice(id, false))
        .orElseGet(() -> highest(present));
  }

  /** An unhealthy replica comes last, because it would withdraw again. */
  private Optional<Integer> firstQualified() {
    List<Integer> qualified =
        members.stream().filter(partition::isActive).filter(this::qualifies).toList();
    return qualified.stream()
        .filter(id -> log(id).isHealthy())
        .findFirst()
        .or(() -> qualified.stream().findFirst());
  }

  private boolean qualifies(int candidate) {
    if (!logs.containsKey(candidate)) {
      return false;
    }
    long covered =
        members.stream()
            .filter(other -> other != candidate && logs.containsKey(other))
            .filter(other -> covers(log(candidate), log(other)))
            .count();
    return covered >= facts.commitSlack();
  }

  /** Whether {@code own} has every committed record that {@code other} has. */
  private static boolean covers(ReplicaReport own, ReplicaReport other) {
    if (own.highWatermark() >= other.logEndOffset()) {
      return true;
    }
    // A log whose records were all deleted has no epoch, yet may be ahead of any other log, so it
    // cannot be compared by position.
    return !other.epochs().isEmpty() && POSITION.compare(own, other) >= 0;
  }

  /**
   * Whether to wait, because one more report may qualify a replica that is earlier in the
   * assignment.
   */
  private boolean awaitsPreferred(int qualified) {
    List<Integer> earlier = members.subList(0, members.indexOf(qualified));
    if (earlier.stream().noneMatch(partition::isActive) || haveReported(members)) {
      return false;
    }
    return partition.blocksReassignment(qualified) || facts.awaitsLateReports();
  }

  private boolean haveReported(List<Integer> replicas) {
    return replicas.stream().filter(partition::isActive).allMatch(id -> facts.report(id) != null);
  }

  /**
   * Chooses the best log among {@code replicas} for an unclean election. A higher epoch alone does
   * not decide, because a power loss can remove the epoch marker that committed a log's records.
   */
  private LeaderChoice highest(List<Integer> replicas) {
    LogComparison comparison = partition.logs();
    List<Integer> live = replicas.stream().filter(id -> !comparison.isDeadBranch(id)).toList();
    List<Integer> candidates = live.isEmpty() ? replicas : live;
    List<ReplicaReport> rivals = candidates.stream().map(this::log).toList();
    ReplicaReport best = rivals.stream().max(POSITION).orElse(null);
    if (best == null) {
      return LeaderChoice.NONE;
    }
    long emptyEnd =
        rivals.stream()
            .filter(log -> log.epochs().isEmpty())
            .mapToLong(ReplicaReport::logEndOffset)
            .max()
            .orElse(-1);
    Predicate<ReplicaReport> isHighest =
        emptyEnd >= best.logEndOffset()
            ? log -> log.highWatermark() >= emptyEnd
            : log -> POSITION.compare(log, best) == 0;
    return candidates.stream()
        .filter(id -> isHighest.test(log(id)))
        // In a tie, prefer a healthy replica: another would withdraw and be reelected forever.
        .max(
            Comparator.<Integer>comparingLong(comparison::startRank)
                .thenComparing(id -> log(id).isHealthy()))
        .map(id -> new LeaderChoice(id, true))
        .orElse(LeaderChoice.NONE);
  }

  private ReplicaReport log(int replica) {
    return Objects.requireNonNull(logs.get(replica));
  }
}
