package dev.tidemark.maintenance;

import dev.tidemark.config.LogCleanerConfig;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.log.Cleaner;
import dev.tidemark.log.CleanerBounds;
import dev.tidemark.log.DirtySection;
import dev.tidemark.log.LogId;
import dev.tidemark.log.PartitionLog;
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

/** Compacts the logs of topics with {@code cleanup.policy=compact}, one at a time: overdue logs first, then by dirty ratio. I/O runs in bounded background steps, between which the data shard swaps in the finished segments. A log that fails is quarantined for a while, and the others are still compacted. Owned by the data shard. */
public final class LogCleaner {
  private static final Logger LOG = LoggerFactory.getLogger(LogCleaner.class);
  private static final String QUEUE = "cleaner";
  private static final int STEP_BYTES = 1 << 20;
  private static final long SYNC_LOOK_MS = 20;
  private static final int MAX_SYNC_LOOKS = 500;
  private static final long FIRST_QUARANTINE_MS = 60_000;
  private static final int MAX_DOUBLINGS = 6;

  private final Shard shard;
  private final Partitions partitions;
  private final HostedLogs logs;
  private final CleanerPermit permit;
  private boolean hasPermit;
  private LogCleanerConfig settings;
  private final CleanerOffsets offsets = new CleanerOffsets();
  private final Map<LogId, Quarantine> quarantined = new HashMap<>();
  private final Set<PartitionLog> waiting = new LinkedHashSet<>();
  private long visits;
  private Timers.@Nullable Timer timer;
  private @Nullable Cleaner running;
  private @Nullable LogId chosen;
  private boolean idles;
  private boolean stopped;

  /** How long a failed log is skipped, and how often its backoff has doubled. */
  private record Quarantine(long untilMs, int times) {}

  private record Candidate(HostedReplica partition, DirtySection section) {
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
      LogCleanerConfig settings) {
    this.permit = permit;
    this.shard = new RestartingShard(shard, "the log cleaner", this::restart);
    this.partitions = partitions;
    this.logs = logs;
    this.settings = settings;
  }

  public void start() {
    if (!settings.enabled()) {
      return;
    }
    List<Directory> folders = logs.folders().stream().map(LogDirectory::directory).toList();
    List<PartitionLog> opened = new ArrayList<>();
    partitions.lookAtEachReplica(replica -> opened.add(replica.log()));
    shard
        .background()
        .run(
            QUEUE,
            () -> CleanerOffsets.read(folders),
            (read, failure) -> {
              if (read != null) {
                offsets.startWith(read, logs.folders(), opened);
              }
              lookAfter(settings.backoffMs());
            });
  }

  /** Applies a changed config. A running pass keeps its memory limits. */
  public void onSettings(LogCleanerConfig changed) {
    boolean lookAgain = idles && changed.backoffMs() != settings.backoffMs();
    settings = changed;
    if (lookAgain && timer != null) {
      timer.cancel();
      lookAfter(settings.backoffMs());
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

  /** Recovers from an internal error. The log that was being compacted is quarantined, so that it cannot starve the others. */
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
    lookAfter(settings.backoffMs());
  }

  private void lookAfter(long delayMs) {
    running = null;
    chosen = null;
    idles = true;
    if (hasPermit) {
      hasPermit = false;
      permit.release();
    }
    if (!stopped) {
      timer = shard.timers().schedule(delayMs, this::look);
    }
  }

  private void look() {
    idles = false;
    gather();
    Candidate best = null;
    for (Iterator<PartitionLog> all = waiting.iterator(); all.hasNext(); ) {
      PartitionLog log = all.next();
      HostedReplica partition = partitions.replicaOf(log);
      visits++;
      if (partition == null || !mayBeCompacted(log)) {
        all.remove();
        continue;
      }
      Candidate candidate = candidate(partition);
      if (candidate == null && !isLeftOut(log.id()) && !changesWithTime(log)) {
        all.remove();
      } else if (candidate != null && candidate.isBetterThan(best)) {
        best = candidate;
      }
    }
    if (best == null) {
      lookAfter(settings.backoffMs());
    } else if (hasPermit || permit.acquire(shard, this::onPermit)) {
      hasPermit = true;
      chosen = best.partition().log().id();
      beginWhenSynced(best, 0);
    }
  }

  private void onPermit() {
    hasPermit = true;
    if (!stopped) {
      look();
    }
  }

  /** Adds the logs that may have changed since the previous check. */
  private void gather() {
    waiting.addAll(partitions.activeLogs().takeUncompacted());
    for (PartitionLog log : partitions.activeLogs().all()) {
      if (mayBeCompacted(log)) {
        waiting.add(log);
      }
    }
  }

  private static boolean mayBeCompacted(PartitionLog log) {
    return log.settings().compact() && log.segmentCount() > 1;
  }

  /** Whether a compaction lag can make the log cleanable without an append. */
  private static boolean changesWithTime(PartitionLog log) {
    return log.settings().minCompactionLagMs() > 0
        || log.settings().maxCompactionLagMs() < Long.MAX_VALUE;
  }

  /** The number of log visits so far. */
  public long visits() {
    return visits;
  }

  private @Nullable Candidate candidate(HostedReplica partition) {
    PartitionLog log = partition.log();
    if (isLeftOut(log.id())) {
      return null;
    }
    try {
      DirtySection section =
          log.compaction()
              .dirtySection(log.compaction().cleanEndOffset(), partition.highWatermark());
      if (section == null) {
        return null;
      }
      boolean worthIt =
          section.overdue() || section.cleanableRatio() > log.settings().minCleanableDirtyRatio();
      return worthIt ? new Candidate(partition, section) : null;
    } catch (IOException e) {
      quarantine(log.id(), e);
      return null;
    }
  }

  /** A move to another log directory may have to start over after each pass. */
  private boolean isLeftOut(LogId id) {
    return isQuarantined(id) || logs.moves().isMoving(id);
  }

  private boolean isQuarantined(LogId id) {
    Quarantine one = quarantined.get(id);
    return one != null && shard.clock().monotonicMs() < one.untilMs();
  }

  private void quarantine(LogId id, Throwable why) {
    Quarantine before = quarantined.get(id);
    int times = before == null ? 0 : Math.min(before.times() + 1, MAX_DOUBLINGS);
    long pauseMs = FIRST_QUARANTINE_MS << times;
    quarantined.put(id, new Quarantine(shard.clock().monotonicMs() + pauseMs, times));
    LOG.warn(
        "Cannot compact {}: {}. It keeps all records and is retried in {} s; other logs are not affected",
        id,
        why.getMessage(),
        pauseMs / 1000);
  }

  /** Waits for a flush: the markers that made the section stable must be durable before older records are removed. */
  private void beginWhenSynced(Candidate one, int looks) {
    if (stopped) {
      return;
    }
    if (!isCurrent(one.partition()) || looks > MAX_SYNC_LOOKS) {
      lookAfter(settings.backoffMs());
    } else if (one.partition().log().syncedEndOffset() < one.section().mustBeSyncedTo()) {
      startFlush(one.partition());
      timer = shard.timers().schedule(SYNC_LOOK_MS, () -> beginWhenSynced(one, looks + 1));
    } else {
      begin(one);
    }
  }

  private static void startFlush(HostedReplica partition) {
    PartitionReplica role = partition.role();
    if (role != null) {
      role.startFlush();
    }
  }

  private void begin(Candidate one) {
    PartitionLog log = one.partition().log();
    CleanerBounds bounds = settings.bounds();
    try {
      Cleaner cleaner =
          log.compaction()
              .clean(
                  one.section(),
                  bounds,
                  one.partition().beginCompaction(),
                  logs.roles().isReplicated(log.id()));
      running = cleaner;
      step(one, cleaner);
    } catch (IOException e) {
      quarantine(log.id(), e);
      lookAfter(0);
    }
  }

  private boolean isCurrent(HostedReplica partition) {
    return partition.role() != null
        && partition.log().failure() == null
        && partition.equals(partitions.replicaOf(partition.log()));
  }

  private void step(Candidate one, Cleaner cleaner) {
    long startMs = shard.clock().monotonicMs();
    shard
        .background()
        .run(
            QUEUE,
            () -> cleaner.step(STEP_BYTES),
            (progress, failure) -> {
              if (!stopped) {
                onStep(one, cleaner, progress, failure, startMs);
              }
            });
  }

  private void onStep(
      Candidate one,
      Cleaner cleaner,
      Cleaner.@Nullable Progress progress,
      @Nullable Throwable failure,
      long startMs) {
    PartitionLog log = one.partition().log();
    if (!isCurrent(one.partition())) {
      giveUp(cleaner, 0);
    } else if (progress == null && !log.compaction().holdsSourcesOf(cleaner)) {
      giveUpChanged(log, cleaner); // retention has renamed a source segment
    } else if (progress == null) {
      quarantine(log.id(), failure == null ? new IOException("no result") : failure);
      giveUp(cleaner, 0);
    } else if (progress == Cleaner.Progress.DONE) {
      finish(one, cleaner);
    } else if (progress == Cleaner.Progress.MORE || adopt(one, cleaner)) {
      pace(startMs, () -> step(one, cleaner));
    }
  }

  /** Swaps in the finished segment. Returns false if the pass was abandoned. */
  private boolean adopt(Candidate one, Cleaner cleaner) {
    PartitionLog log = one.partition().log();
    try {
      if (log.compaction().adopt(cleaner.takeReady())) {
        one.partition().marks().setPurgeMark(cleaner.purgeMark());
        deleteRemovedFiles(one.partition());
        return true;
      }
      giveUpChanged(log, cleaner);
    } catch (IOException e) {
      quarantine(log.id(), e);
      giveUp(cleaner, 0);
    } catch (RuntimeException e) {
      throw log.failUnexpectedly("compaction", e);
    }
    return false;
  }

  private static void deleteRemovedFiles(HostedReplica partition) {
    PartitionReplica role = partition.role();
    if (role != null) {
      role.deleteRemovedFiles();
    }
  }

  /** Both reads and writes count toward the rate limit, hence the factor 2. */
  private void pace(long startMs, Runnable next) {
    double dueMs = 2.0 * STEP_BYTES * 1000 / settings.maxBytesPerSecond();
    long tookMs = shard.clock().monotonicMs() - startMs;
    if (dueMs <= tookMs) {
      next.run();
    } else {
      timer = shard.timers().schedule((long) Math.ceil(dueMs - tookMs), next);
    }
  }

  private void finish(Candidate one, Cleaner cleaner) {
    PartitionLog log = one.partition().log();
    quarantined.remove(log.id());
    offsets.cleaned(log, cleaner.cleanEndOffset());
    LOG.info(
        "Compacted {} up to offset {}: {} bytes became {}",
        log.id(),
        cleaner.cleanEndOffset(),
        one.section().cleanBytes() + one.section().dirtyBytes(),
        cleaner.bytesWritten());
    writeDown(log.id());
    lookAfter(0);
  }

  private void writeDown(LogId id) {
    for (LogDirectory folder : logs.onlineFolders()) {
      if (folder.holds(id)) {
        logs.checkpointIn(folder)
            .writeCleaned(
                offsets.of(folder, partitions),
                failure -> {
                  if (failure != null) {
                    LOG.warn("Cannot write the cleaner checkpoint: {}", failure.getMessage());
                  }
                });
      }
    }
  }

  private void giveUpChanged(PartitionLog log, Cleaner cleaner) {
    LOG.debug("{} changed during compaction; the pass will be retried", log.id());
    giveUp(cleaner, settings.backoffMs());
  }

  private void giveUp(Cleaner cleaner, long delayMs) {
    abandon(cleaner);
    lookAfter(delayMs);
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
            (done, failure) -> {
              if (failure != null) {
                LOG.debug(
                    "The files of an abandoned compaction remain until the next start: {}", failure.getMessage());
              }
            });
  }
}
