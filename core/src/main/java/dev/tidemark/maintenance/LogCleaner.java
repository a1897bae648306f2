package dev.tidemark.maintenance;

import dev.tidemark.config.LogCleanerConfig;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.log.Compaction;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.cleaner.Cleaner;
import dev.tidemark.log.cleaner.DirtySection;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.manifest.LogEditor;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.partition.Partitions;
import dev.tidemark.partition.hosting.HostedLogs;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionFollower;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.shard.Failures;
import dev.tidemark.shard.RestartingShard;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts the logs of topics with {@code cleanup.policy=compact}, one at a time. It applies the
 * marks that leaders have decided, and decides those of this shard's leaders: overdue logs first,
 * then by dirty ratio. I/O runs in bounded background steps, between which the data shard swaps in
 * the finished segments. A log that fails is quarantined for a while, and the others are still
 * compacted. Owned by the data shard.
 */
public final class LogCleaner {
  private static final Logger LOG = LoggerFactory.getLogger(LogCleaner.class);
  private static final String QUEUE = "cleaner";
  private static final int STEP_BYTES = 1 << 20;
  private static final long SYNC_POLL_MS = 20;
  private static final int MAX_SYNC_POLLS = 500;
  private static final long FIRST_QUARANTINE_MS = 60_000;
  private static final int MAX_DOUBLINGS = 6;

  private final Shard shard;
  private final Partitions partitions;
  private final HostedLogs logs;
  private final CleanerPermit permit;
  private boolean hasPermit;
  private LogCleanerConfig config;
  private final MetadataView view;
  private boolean decidesNext;
  private final Map<LogId, Quarantine> quarantined = new HashMap<>();
  private final Set<PartitionLog> waiting = new LinkedHashSet<>();
  private long visits;
  private Timers.@Nullable Timer timer;
  private @Nullable Cleaner running;
  private @Nullable LogId chosen;
  private boolean isEnabled;
  private boolean isIdle;
  private boolean stopped;

  /** How long a failed log is skipped, and how often its backoff has doubled. */
  private record Quarantine(long untilMs, int doublings) {}

  /** A log for which a mark is due. */
  private record Candidate(HostedReplica replica, DirtySection section) {
    boolean isBetterThan(Candidate other) {
      return (section.overdue() && !other.section.overdue())
          || (section.overdue() == other.section.overdue()
              && section.cleanableRatio() > other.section.cleanableRatio());
    }
  }

  public LogCleaner(
      Shard shard,
      Partitions partitions,
      MetadataView view,
      HostedLogs logs,
      CleanerPermit permit,
      LogCleanerConfig config) {
    this.permit = permit;
    this.view = view;
    this.shard = new RestartingShard(shard, "the log cleaner", this::restart);
    this.partitions = partitions;
    this.logs = logs;
    this.config = config;
  }

  public void start() {
    isEnabled = config.enabled();
    partitions.activeLogs().setCleanerWakeup(this::wake);
    List<LogEditor> manifests = new ArrayList<>();
    partitions.visitReplicas(
        replica -> {
          if (mayBeCompacted(replica.log())) {
            manifests.add(replica.log().manifest());
          }
        });
    shard
        .background()
        .run(
            QUEUE,
            () -> load(manifests),
            Reply.whenDone(failure -> scheduleNext(config.backoffMs())));
  }

  /** Spares the first visit these reads, which reports any failure. Blocks. */
  private static List<LogEditor> load(List<LogEditor> manifests) throws IOException {
    for (LogEditor manifest : manifests) {
      manifest.current();
    }
    return manifests;
  }

  private void wake() {
    Timers.Timer backoff = timer;
    if (isIdle && backoff != null) {
      scheduleNext(0); // first, so that the old timer stays if this throws
      backoff.cancel();
    }
  }

  /** Applies a changed config. A running pass keeps its memory limits. */
  public void onConfigChanged(LogCleanerConfig changed) {
    boolean reschedule = isIdle && changed.backoffMs() != config.backoffMs();
    config = changed;
    if (reschedule && timer != null) {
      timer.cancel();
      scheduleNext(config.backoffMs());
    }
  }

  /** Stops compacting. The files of a running pass are deleted in the background. */
  public void stop() {
    stopped = true;
    if (timer != null) {
      timer.cancel();
    }
    if (running != null) {
      abandon(running);
    }
  }

  /**
   * Recovers from an internal error. The log that was being compacted is quarantined, so that it
   * cannot starve the others.
   */
  private void restart() {
    if (timer != null) {
      timer.cancel();
    }
    if (running != null) {
      abandon(running);
    }
    if (chosen != null) {
      quarantine(chosen, new IllegalStateException("an internal error, which is logged next"));
    }
    scheduleNext(config.backoffMs());
  }

  private void scheduleNext(long delayMs) {
    running = null;
    chosen = null;
    isIdle = true;
    if (hasPermit) {
      permit.release();
      hasPermit = false;
    }
    if (!stopped && isEnabled) {
      timer = shard.timers().schedule(delayMs, this::cleanNext);
    }
  }

  private void cleanNext() {
    isIdle = false;
    collectChangedLogs();
    List<HostedReplica> marked = new ArrayList<>();
    List<Candidate> due = new ArrayList<>();
    waiting.removeIf(log -> !visit(log, marked, due));
    Candidate best =
        due.stream().reduce((one, other) -> other.isBetterThan(one) ? other : one).orElse(null);
    if (best == null && marked.isEmpty()) {
      scheduleNext(config.backoffMs());
    } else if (hasPermit || permit.acquire(shard, this::onPermit)) {
      hasPermit = true;
      // Taking turns keeps other brokers' marks from starving this one's leaders, and the reverse.
      Candidate deciding = decidesNext || marked.isEmpty() ? best : null;
      decidesNext = deciding == null;
      HostedReplica replica = deciding == null ? marked.get(0) : deciding.replica();
      chosen = replica.log().id();
      waiting.remove(replica.log());
      waiting.add(replica.log());
      if (deciding != null) {
        decide(deciding);
      }
      startWhenSynced(replica, 0);
    }
  }

  /** Adds a log to the work that it has. Returns false if it needs no visit until it changes. */
  private boolean visit(PartitionLog log, List<HostedReplica> marked, List<Candidate> due) {
    HostedReplica replica = partitions.replicaOf(log);
    visits++;
    if (replica == null || !mayBeCompacted(log)) {
      return false;
    }
    if (isSkipped(log.id()) || replica.role() == null) {
      return true;
    }
    try {
      Compaction.Need need = log.compaction().passes().need(replica.highWatermark());
      if (need == Compaction.Need.RECORDS) {
        return true;
      }
      Candidate candidate = candidate(replica);
      boolean isDone = need == Compaction.Need.NOTHING || need == Compaction.Need.TIME;
      // A leader's cleaner that keeps failing must not stop those of its followers.
      boolean isFree = isDone || quarantined.containsKey(log.id());
      if (candidate != null && isFree && decides(replica.role())) {
        due.add(candidate);
      } else if (!isDone) {
        marked.add(replica);
      }
      return candidate != null || need != Compaction.Need.NOTHING || changesWithTime(log);
    } catch (IOException e) {
      quarantine(log.id(), e);
      return true;
    }
  }

  /** A leader of an earlier release sends no marks, so its followers decide their own. */
  private boolean decides(@Nullable PartitionReplica role) {
    return role instanceof PartitionLeader leader
        ? !leader.compaction().isHeld()
        : role instanceof PartitionFollower follower
            && follower.matchesLeader()
            && !ClusterFeatures.supportsCompactionMarks(view.image(), follower.leaderId());
  }

  private static void decide(Candidate candidate) {
    PartitionLog log = candidate.replica().log();
    PartitionLeader leader = candidate.replica().leader();
    if (leader == null) {
      log.compaction().decide(candidate.section(), log.logEndOffset());
    } else {
      leader.compaction().decide(candidate.section());
    }
  }

  private void onPermit() {
    hasPermit = true;
    if (!stopped) {
      cleanNext();
    }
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

  /** A mark is applied even if the policy has changed since, or the replicas would differ. */
  private static boolean mayBeCompacted(PartitionLog log) {
    return (log.config().compact() && log.files().segmentCount() > 1)
        || !log.manifest().loaded().compaction().isApplied(log.logStartOffset());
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
  public long visits() {
    return visits;
  }

  private static @Nullable Candidate candidate(HostedReplica replica) throws IOException {
    PartitionLog log = replica.log();
    DirtySection section =
        log.config().compact() ? log.compaction().dirtySection(replica.highWatermark()) : null;
    return section != null
            && (section.overdue()
                || section.cleanableRatio() > log.config().minCleanableDirtyRatio())
        ? new Candidate(replica, section)
        : null;
  }

  /**
   * Whether the log must not be compacted now. A log that is moving to another log directory is
   * skipped, since each pass could force the move to start over.
   */
  private boolean isSkipped(LogId id) {
    return isQuarantined(id) || logs.moves().isMoving(id);
  }

  private boolean isQuarantined(LogId id) {
    Quarantine quarantine = quarantined.get(id);
    return quarantine != null && shard.clock().monotonicMs() < quarantine.untilMs();
  }

  private void quarantine(LogId id, Throwable cause) {
    Quarantine before = quarantined.get(id);
    int doublings = before == null ? 0 : Math.min(before.doublings() + 1, MAX_DOUBLINGS);
    long backoffMs = FIRST_QUARANTINE_MS << doublings;
    quarantined.put(id, new Quarantine(shard.clock().monotonicMs() + backoffMs, doublings));
    LOG.warn(
        "Cannot compact {}: {}. It keeps all records and is retried in {} s; other logs are not affected",
        id,
        cause.getMessage(),
        backoffMs / 1000);
  }

  /** Starts the pass once the log has been rolled and flushed. */
  private void startWhenSynced(HostedReplica replica, int polls) {
    if (stopped) {
      return;
    }
    PartitionReplica role = replica.role();
    if (role == null || !isCurrent(replica) || polls > MAX_SYNC_POLLS) {
      scheduleNext(config.backoffMs());
      return;
    }
    LogId id = replica.log().id();
    Compaction passes = replica.log().compaction().passes();
    try {
      Compaction.Need need = passes.need(replica.highWatermark());
      switch (need) {
        case NOTHING, TIME, RECORDS -> scheduleNext(config.backoffMs());
        case ROLL, FLUSH -> {
          if (need == Compaction.Need.ROLL) {
            passes.startRoll();
          } else {
            role.startFlush();
          }
          timer = shard.timers().schedule(SYNC_POLL_MS, () -> startWhenSynced(replica, polls + 1));
        }
        case PASS -> {
          running = passes.start(config.bounds(), logs.roles().isReplicated(id));
          step(replica, running);
        }
      }
    } catch (IOException e) {
      quarantine(id, e);
      scheduleNext(0);
    }
  }

  private boolean isCurrent(HostedReplica replica) {
    return replica.role() != null
        && replica.log().failure() == null
        && replica.equals(partitions.replicaOf(replica.log()));
  }

  private void step(HostedReplica replica, Cleaner cleaner) {
    long startMs = shard.clock().monotonicMs();
    shard
        .background()
        .run(
            QUEUE,
            () -> cleaner.step(STEP_BYTES),
            Reply.of(
                progress -> onStep(replica, cleaner, progress, startMs),
                failure -> onStepFailed(replica, cleaner, failure)));
  }

  private void onStepFailed(HostedReplica replica, Cleaner cleaner, Throwable failure) {
    if (stopped) {
      return;
    }
    PartitionLog log = replica.log();
    if (!isCurrent(replica)) {
      abortPass(cleaner, 0);
    } else if (!log.compaction().passes().hasSourcesOf(cleaner)) {
      abortChanged(log, cleaner); // retention has renamed a source segment
    } else {
      log.compaction().passes().repairIndex(cleaner);
      quarantine(log.id(), failure);
      abortPass(cleaner, 0);
    }
  }

  private void onStep(
      HostedReplica replica, Cleaner cleaner, Cleaner.Progress progress, long startMs) {
    if (stopped) {
      return;
    }
    if (!isCurrent(replica)) {
      abortPass(cleaner, 0);
    } else if (apply(replica, cleaner, progress)) {
      if (progress == Cleaner.Progress.DONE) {
        finish(replica, cleaner);
      } else {
        throttle(startMs, () -> step(replica, cleaner));
      }
    }
  }

  /** Returns false if the pass was abandoned. */
  private boolean apply(HostedReplica replica, Cleaner cleaner, Cleaner.Progress progress) {
    PartitionLog log = replica.log();
    try {
      return Failures.changeAndGet(
          () -> {
            if (log.compaction().passes().onStep(cleaner, progress)) {
              deleteRemovedFiles(replica);
              return true;
            }
            abortChanged(log, cleaner);
            return false;
          },
          e -> log.status().failUnexpectedly("compaction", e));
    } catch (IOException e) {
      quarantine(log.id(), e);
      abortPass(cleaner, 0);
    }
    return false;
  }

  private static void deleteRemovedFiles(HostedReplica replica) {
    PartitionReplica role = replica.role();
    if (role != null) {
      role.deleteRemovedFiles();
    }
  }

  /** Both reads and writes count toward the rate limit, hence the factor 2. */
  private void throttle(long startMs, Runnable next) {
    double dueMs = 2.0 * STEP_BYTES * 1000 / config.maxBytesPerSecond();
    long tookMs = shard.clock().monotonicMs() - startMs;
    if (dueMs <= tookMs) {
      next.run();
    } else {
      timer = shard.timers().schedule((long) Math.ceil(dueMs - tookMs), next);
    }
  }

  private void finish(HostedReplica replica, Cleaner cleaner) {
    PartitionLog log = replica.log();
    quarantined.remove(log.id());

    LOG.info(
        "Compacted {} up to offset {}: {} bytes became {}",
        log.id(),
        cleaner.cleanEndOffset(),
        cleaner.sourceBytes(),
        cleaner.bytesWritten());
    logs.onlineLogDirs().stream()
        .filter(one -> one.holds(log.id()))
        .forEach(one -> writeCheckpoint(one, log));
    scheduleNext(0);
  }

  private void writeCheckpoint(LogDirectory logDir, PartitionLog log) {
    logs.checkpointIn(logDir)
        .writeCleaned(
            log.id(),
            log.compaction().cleanEndOffset(),
            failure -> {
              if (failure != null) {
                LOG.warn("Cannot write the cleaner checkpoint: {}", failure.getMessage());
              }
            });
  }

  private void abortChanged(PartitionLog log, Cleaner cleaner) {
    LOG.debug("{} changed during compaction; the pass will be retried", log.id());
    abortPass(cleaner, config.backoffMs());
  }

  private void abortPass(Cleaner cleaner, long delayMs) {
    abandon(cleaner);
    scheduleNext(delayMs);
  }

  private void abandon(Cleaner cleaner) {
    shard
        .background()
        .run(
            QUEUE,
            () -> {
              cleaner.abandon();
              return cleaner;
            },
            Reply.onFailure(
                failure ->
                    LOG.debug(
                        "The files of an abandoned compaction remain until the next start: {}",
                        failure.getMessage())));
  }
}
