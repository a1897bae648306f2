package dev.tidemark.maintenance;

import dev.tidemark.env.Clock;
import dev.tidemark.log.Compaction;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.cleaner.DirtySection;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.common.LogId;
import dev.tidemark.maintenance.OverdueRemoval.Obstacle;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.partition.Partitions;
import dev.tidemark.partition.hosting.HostedLogs;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionFollower;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses the next log for one shard's {@link LogCleaner}, and reports the others as due. Logs with
 * a mark to apply take turns with those of confirmed leaders that need a new one: overdue logs
 * first, then by dirty ratio. A log that fails is skipped for a while. Owned by the data shard.
 */
final class CompactionQueue {
  private static final Logger LOG = LoggerFactory.getLogger(CompactionQueue.class);

  private final Partitions partitions;
  private final MetadataView view;
  private final HostedLogs logs;
  private final Quarantine quarantine;
  private final OverdueRemovals overdue;
  private final Consumer<PartitionLog> onDamage;
  private final boolean isEnabled;
  private final Set<PartitionLog> waiting = new LinkedHashSet<>();
  private boolean decidesNext;
  private long visits;

  /** A log to compact. Without a candidate, its pass applies the mark that it has. */
  record Work(HostedReplica replica, @Nullable Candidate candidate) {}

  /** A log for which a mark is due. */
  record Candidate(HostedReplica replica, PartitionReplica role, DirtySection section) {
    boolean isBetterThan(Candidate other) {
      return (section.overdue() && !other.section.overdue())
          || (section.overdue() == other.section.overdue()
              && section.cleanableRatio() > other.section.cleanableRatio());
    }
  }

  CompactionQueue(
      Clock clock,
      Partitions partitions,
      MetadataView view,
      HostedLogs logs,
      OverdueRemovals overdue,
      Consumer<PartitionLog> onDamage,
      boolean isEnabled) {
    this.quarantine = new Quarantine(clock);
    this.partitions = partitions;
    this.view = view;
    this.logs = logs;
    this.overdue = overdue;
    this.onDamage = onDamage;
    this.isEnabled = isEnabled;
  }

  /** Visits the logs that may have work, and returns the next, if the cleaner is enabled. */
  @Nullable Work survey() {
    collectChangedLogs();
    List<HostedReplica> marked = new ArrayList<>();
    List<Candidate> due = new ArrayList<>();
    waiting.removeIf(log -> !visit(log, marked, due));
    Candidate best =
        due.stream().reduce((one, other) -> other.isBetterThan(one) ? other : one).orElse(null);
    if (!isEnabled) {
      return null;
    }
    // Taking turns keeps other brokers' marks from starving this one's leaders, and the reverse.
    if (best != null && (decidesNext || marked.isEmpty())) {
      return new Work(best.replica(), best);
    }
    return marked.isEmpty() ? null : new Work(marked.get(0), null);
  }

  /** Starts work that was found in this event, and returns the mark that it proposes, if any. */
  @Nullable MarkProposal take(Work work) {
    Candidate candidate = work.candidate();
    decidesNext = candidate == null;
    waiting.remove(work.replica().log());
    waiting.add(work.replica().log());
    return candidate == null ? null : MarkProposal.of(candidate.role(), candidate.section());
  }

  /** Adds a log to the work that it has. Returns false if it needs no visit until it changes. */
  private boolean visit(PartitionLog log, List<HostedReplica> marked, List<Candidate> due) {
    HostedReplica replica = partitions.replicaOf(log);
    visits++;
    if (replica == null || !mayBeCompacted(log)) {
      overdue.onCompaction(log, null);
      return false;
    }
    PartitionReplica role = replica.role();
    if (isSkipped(log.id()) || role == null) {
      return true;
    }
    try {
      Compaction.Need need = log.compaction().passes().need(replica.highWatermark());
      if (need == Compaction.Need.RECORDS) {
        overdue.onCompaction(log, null); // the replica lags, which is reported as such
        return true;
      }
      Candidate candidate = candidate(replica, role);
      boolean isDone = need == Compaction.Need.NOTHING || need == Compaction.Need.TIME;
      // A leader that cannot write its segments must not stop the cleaners of its followers.
      boolean isFree = isDone || quarantine.hasFailed(log.id());
      if (candidate != null && isFree && mayDecide(role)) {
        due.add(candidate);
      } else if (!isDone) {
        marked.add(replica);
      }
      boolean isDue = !isDone || (candidate != null && decidesMarks(role));
      overdue.onCompaction(log, isDue ? obstacleOf(role, isDone) : null);
      return candidate != null || need != Compaction.Need.NOTHING || changesWithTime(log);
    } catch (IOException e) {
      onFailed(log, e);
      return true;
    }
  }

  private Obstacle obstacleOf(PartitionReplica role, boolean needsMark) {
    if (!isEnabled) {
      return Obstacle.CLEANER_DISABLED;
    }
    if (needsMark && !isConfirmed(role)) {
      return Obstacle.UNCONFIRMED_LEADER;
    }
    return quarantine.hasFailed(role.log().id()) ? Obstacle.FAILURE : Obstacle.CLEANER_BUSY;
  }

  /** A leader of an earlier release sends no marks, so its followers decide their own. */
  private boolean decidesMarks(PartitionReplica role) {
    return !(role instanceof PartitionFollower follower)
        || (follower.matchesLeader()
            && !ClusterFeatures.supportsCompactionMarks(view.image(), follower.leaderId()));
  }

  /** A deposed leader may have outdated configs, and its successor would adopt its mark. */
  private boolean isConfirmed(PartitionReplica role) {
    return role instanceof PartitionLeader leader
        ? partitions.proofs().mayServe(leader)
        : partitions.mayServe();
  }

  boolean mayDecide(PartitionReplica role) {
    return decidesMarks(role)
        && isConfirmed(role)
        && !(role instanceof PartitionLeader leader && leader.compaction().isHeld());
  }

  /** Adds the logs that may have changed since the previous check. */
  private void collectChangedLogs() {
    waiting.addAll(partitions.activeLogs().takeUncompacted());
    for (PartitionLog log : partitions.activeLogs().all()) {
      if (mayBeCompacted(log)) {
        waiting.add(log);
      }
    }
  }

  static boolean mayBeCompacted(PartitionLog log) {
    return log.config().compact()
        && (log.files().segmentCount() > 1
            || !log.manifest().loaded().compaction().isApplied(log.logStartOffset()));
  }

  /**
   * Whether a min or max compaction lag can make the log cleanable through the passage of time
   * alone, without an append.
   */
  private static boolean changesWithTime(PartitionLog log) {
    return log.config().minCompactionLagMs() > 0
        || log.config().maxCompactionLagMs() < Long.MAX_VALUE;
  }

  /** The number of log visits so far. */
  long visits() {
    return visits;
  }

  private static @Nullable Candidate candidate(HostedReplica replica, PartitionReplica role)
      throws IOException {
    PartitionLog log = replica.log();
    DirtySection section = log.compaction().dirtySection(replica.highWatermark());
    return section != null
            && (section.overdue()
                || section.cleanableRatio() > log.config().minCleanableDirtyRatio())
        ? new Candidate(replica, role, section)
        : null;
  }

  /**
   * Whether the log must not be compacted now. A log that is moving to another log directory is
   * skipped, since each pass could force the move to start over.
   */
  private boolean isSkipped(LogId id) {
    return quarantine.skips(id) || logs.moves().isMoving(id);
  }

  void onCompacted(PartitionLog log) {
    quarantine.onCompacted(log.id());
    overdue.onCompaction(log, null);
  }

  void onFailed(PartitionLog log, Throwable cause) {
    long backoffMs = quarantine.onFailed(log.id());
    overdue.onCompaction(log, Obstacle.FAILURE);
    LOG.warn(
        "Cannot compact {}: {}. It keeps all records and is retried in {} s; other logs are not affected",
        log.id(),
        cause.getMessage(),
        backoffMs / 1000);
    if (cause instanceof CorruptLogException) {
      onDamage.accept(log);
    }
  }
}
