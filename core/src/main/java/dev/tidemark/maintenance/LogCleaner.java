package dev.tidemark.maintenance;

import dev.tidemark.config.LogCleanerConfig;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.log.CleanedSegment;
import dev.tidemark.log.Cleaner;
import dev.tidemark.log.CleanerBounds;
import dev.tidemark.log.DirtySection;
import dev.tidemark.log.LogId;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.PurgeMark;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.partition.HostedLogs;
import dev.tidemark.partition.Partitions;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.shard.RestartingShard;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts the logs of topics with {@code cleanup.policy=compact}, one at a time: overdue logs
 * first, then by dirty ratio. I/O runs in bounded background steps, between which the data shard
 * swaps in the finished segments. A log that fails is quarantined for a while, and the others are
 * still compacted. Owned by the data shard.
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
  private final CleanerOffsets offsets = new CleanerOffsets();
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

  private record Candidate(HostedReplica replica, DirtySection section, int generation) {
    /** After a truncation, other records may have taken the offsets of the section. */
    boolean isOutdated() {
      return generation != replica.marks().generation();
    }

    boolean isBetterThan(@Nullable Candidate other) {
      return other == null
          || (section.overdue() && !other.section.overdue())
          || (section.overdue() == other.section.overdue()
              && section.cleanableRatio() > other.section.cleanableRatio());
    }
  }

  public LogCleaner(
      Shard shard,
      Partitions partitions,
      HostedLogs logs,
      CleanerPermit permit,
      LogCleanerConfig config) {
    this.permit = permit;
    this.shard = new RestartingShard(shard, "the log cleaner", this::restart);
    this.partitions = partitions;
    this.logs = logs;
    this.config = config;
  }

  /** Even a disabled cleaner corrects its checkpoint, which it may use after a later restart. */
  public void start() {
    isEnabled = config.enabled();
    List<Directory> logDirs = logs.logDirs().stream().map(LogDirectory::directory).toList();
    List<PartitionLog> opened = new ArrayList<>();
    partitions.visitReplicas(replica -> opened.add(replica.log()));
    shard
        .background()
        .run(
            QUEUE,
            () -> CleanerOffsets.read(logDirs),
            Reply.of(
                read -> restoreOffsets(read, opened),
                failure -> LOG.debug("Cannot read the cleaner checkpoint", failure),
                () -> scheduleNext(config.backoffMs())));
  }

  /**
   * Also corrects the checkpoint if a log is shorter or gone. Once that log has been copied again,
   * the next startup would take its old offset for that of the new records.
   */
  private void restoreOffsets(Map<String, Map<LogId, Long>> read, List<PartitionLog> opened) {
    offsets.restore(read, logs.logDirs(), opened);
    for (LogDirectory logDir : logs.onlineLogDirs()) {
      Map<LogId, Long> stored =
          new HashMap<>(read.getOrDefault(logDir.directory().path(), Map.of()));
      stored.keySet().removeIf(id -> !partitions.owns(id));
      if (!stored.equals(offsets.of(logDir, partitions))) {
        writeCheckpoint(logDir);
      }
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
    Candidate best = null;
    for (Iterator<PartitionLog> all = waiting.iterator(); all.hasNext(); ) {
      PartitionLog log = all.next();
      HostedReplica replica = partitions.replicaOf(log);
      visits++;
      if (replica == null || !mayBeCompacted(log)) {
        all.remove();
        continue;
      }
      Candidate candidate = candidate(replica);
      if (candidate == null && !isSkipped(log.id()) && !changesWithTime(log)) {
        all.remove();
      } else if (candidate != null && candidate.isBetterThan(best)) {
        best = candidate;
      }
    }
    if (best == null) {
      scheduleNext(config.backoffMs());
    } else if (hasPermit || permit.acquire(shard, this::onPermit)) {
      hasPermit = true;
      chosen = best.replica().log().id();
      startWhenSynced(best, 0);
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

  private static boolean mayBeCompacted(PartitionLog log) {
    return log.config().compact() && log.segmentCount() > 1;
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

  private @Nullable Candidate candidate(HostedReplica replica) {
    PartitionLog log = replica.log();
    if (isSkipped(log.id())) {
      return null;
    }
    try {
      DirtySection section =
          log.compaction().dirtySection(log.compaction().cleanEndOffset(), replica.highWatermark());
      if (section == null) {
        return null;
      }
      boolean isCleanable =
          section.overdue() || section.cleanableRatio() > log.config().minCleanableDirtyRatio();
      return isCleanable ? new Candidate(replica, section, replica.marks().generation()) : null;
    } catch (IOException e) {
      quarantine(log.id(), e);
      return null;
    }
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

  /**
   * Starts the pass once the log has been flushed. The transaction markers that put the section
   * below the last stable offset must be durable before older records are removed.
   */
  private void startWhenSynced(Candidate candidate, int polls) {
    if (stopped) {
      return;
    }
    if (!isCurrent(candidate.replica()) || candidate.isOutdated() || polls > MAX_SYNC_POLLS) {
      scheduleNext(config.backoffMs());
    } else if (candidate.replica().log().syncedEndOffset() < candidate.section().mustBeSyncedTo()) {
      startFlush(candidate.replica());
      timer = shard.timers().schedule(SYNC_POLL_MS, () -> startWhenSynced(candidate, polls + 1));
    } else {
      startPass(candidate);
    }
  }

  private static void startFlush(HostedReplica replica) {
    PartitionReplica role = replica.role();
    if (role != null) {
      role.startFlush();
    }
  }

  private void startPass(Candidate candidate) {
    PartitionLog log = candidate.replica().log();
    CleanerBounds bounds = config.bounds();
    try {
      Cleaner cleaner =
          log.compaction()
              .clean(
                  candidate.section(),
                  bounds,
                  candidate.replica().startCompaction(),
                  logs.roles().isReplicated(log.id()));
      running = cleaner;
      step(candidate, cleaner);
    } catch (IOException e) {
      quarantine(log.id(), e);
      scheduleNext(0);
    }
  }

  private boolean isCurrent(HostedReplica replica) {
    return replica.role() != null
        && replica.log().failure() == null
        && replica.equals(partitions.replicaOf(replica.log()));
  }

  private void step(Candidate candidate, Cleaner cleaner) {
    long startMs = shard.clock().monotonicMs();
    shard
        .background()
        .run(
            QUEUE,
            () -> cleaner.step(STEP_BYTES),
            Reply.of(
                progress -> onStep(candidate, cleaner, progress, startMs),
                failure -> onStepFailed(candidate, cleaner, failure)));
  }

  private void onStepFailed(Candidate candidate, Cleaner cleaner, Throwable failure) {
    if (stopped) {
      return;
    }
    PartitionLog log = candidate.replica().log();
    if (!isCurrent(candidate.replica())) {
      abortPass(cleaner, 0);
    } else if (!log.compaction().hasSourcesOf(cleaner)) {
      abortChanged(log, cleaner); // retention has renamed a source segment
    } else {
      quarantine(log.id(), failure);
      abortPass(cleaner, 0);
    }
  }

  private void onStep(
      Candidate candidate, Cleaner cleaner, Cleaner.Progress progress, long startMs) {
    if (stopped) {
      return;
    }
    if (!isCurrent(candidate.replica())) {
      abortPass(cleaner, 0);
    } else if (progress == Cleaner.Progress.DONE) {
      finish(candidate, cleaner);
    } else if (progress == Cleaner.Progress.MORE || swapIn(candidate, cleaner)) {
      throttle(startMs, () -> step(candidate, cleaner));
    }
  }

  /** Swaps in the finished segment. Returns false if the pass was abandoned. */
  private boolean swapIn(Candidate candidate, Cleaner cleaner) {
    PartitionLog log = candidate.replica().log();
    try {
      CleanedSegment cleaned = cleaner.takeReady();
      if (log.compaction().replaceSegments(cleaned)) {
        PurgeMark purged = cleaned.purgeMark();
        if (purged != null) {
          candidate.replica().marks().setPurgeMark(purged);
        }
        deleteRemovedFiles(candidate.replica());
        return true;
      }
      abortChanged(log, cleaner);
    } catch (IOException e) {
      quarantine(log.id(), e);
      abortPass(cleaner, 0);
    } catch (RuntimeException e) {
      throw log.failUnexpectedly("compaction", e);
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

  private void finish(Candidate candidate, Cleaner cleaner) {
    PartitionLog log = candidate.replica().log();
    quarantined.remove(log.id());
    offsets.onCompacted(log, cleaner.cleanEndOffset());
    LOG.info(
        "Compacted {} up to offset {}: {} bytes became {}",
        log.id(),
        cleaner.cleanEndOffset(),
        candidate.section().cleanBytes() + candidate.section().dirtyBytes(),
        cleaner.bytesWritten());
    logs.onlineLogDirs().stream().filter(one -> one.holds(log.id())).forEach(this::writeCheckpoint);
    scheduleNext(0);
  }

  private void writeCheckpoint(LogDirectory logDir) {
    logs.checkpointIn(logDir)
        .writeCleaned(
            offsets.of(logDir, partitions),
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
