package dev.tidemark.maintenance;

import dev.tidemark.config.LogCleanerConfig;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.log.Compaction;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.cleaner.Cleaner;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.manifest.CompactionMark;
import dev.tidemark.log.manifest.LogEditor;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.partition.Partitions;
import dev.tidemark.partition.hosting.HostedLogs;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.shard.Failures;
import dev.tidemark.shard.RestartingShard;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts the logs that its {@link CompactionQueue} chooses, one at a time. A pass applies a mark,
 * or first decides one. I/O runs in bounded background steps, between which the data shard swaps in
 * the finished segments. Owned by the data shard.
 */
public final class LogCleaner {
  private static final Logger LOG = LoggerFactory.getLogger(LogCleaner.class);
  private static final String QUEUE = "cleaner";
  private static final int STEP_BYTES = 1 << 20;
  private static final long SYNC_POLL_MS = 20;
  private static final int MAX_SYNC_POLLS = 500;

  private final Shard shard;
  private final Partitions partitions;
  private final HostedLogs logs;
  private final CleanerPermit permit;
  private boolean hasPermit;
  private LogCleanerConfig config;
  private final CompactionQueue queue;
  private Timers.@Nullable Timer timer;
  private @Nullable Cleaner running;
  private @Nullable PartitionLog chosen;

  /** The mark of the chosen log's pass, until it is decided. */
  private @Nullable MarkProposal proposal;

  private boolean isIdle;
  private boolean stopped;

  /** {@code onDamage} gets a log in which a pass has found a damaged batch. */
  public LogCleaner(
      Shard shard,
      Partitions partitions,
      MetadataView view,
      HostedLogs logs,
      CleanerPermit permit,
      OverdueRemovals overdue,
      Consumer<PartitionLog> onDamage,
      LogCleanerConfig config) {
    this.queue =
        new CompactionQueue(
            shard.clock(), partitions, view, logs, overdue, onDamage, config.enabled());
    this.permit = permit;
    this.shard = new RestartingShard(shard, "the log cleaner", this::restart);
    this.partitions = partitions;
    this.logs = logs;
    this.config = config;
  }

  public void start() {
    partitions.activeLogs().setCleanerWakeup(this::wake);
    List<LogEditor> manifests = new ArrayList<>();
    partitions.visitReplicas(replica -> {
      if (CompactionQueue.mayBeCompacted(replica.log())) {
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
      queue.onFailed(chosen, new IllegalStateException("an internal error, which is logged next"));
    }
    scheduleNext(config.backoffMs());
  }

  private void scheduleNext(long delayMs) {
    running = null;
    chosen = null;
    proposal = null;
    isIdle = true;
    if (hasPermit) {
      permit.release();
      hasPermit = false;
    }
    if (!stopped) {
      timer = shard.timers().schedule(delayMs, this::cleanNext);
    }
  }

  private void cleanNext() {
    isIdle = false;
    CompactionQueue.Work work = queue.survey();
    if (work == null) {
      scheduleNext(config.backoffMs());
    } else if (hasPermit || permit.acquire(shard, this::onPermit)) {
      hasPermit = true;
      chosen = work.replica().log();
      proposal = queue.take(work);
      startWhenSynced(work.replica(), 0);
    }
  }

  private void onPermit() {
    hasPermit = true;
    if (!stopped) {
      cleanNext();
    }
  }

  /** The number of log visits so far. */
  public long visits() {
    return queue.visits();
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
    Compaction passes =
        replica.log().compaction().passes(proposal == null ? CompactionMark.NONE : proposal.mark());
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
          running =
              passes.start(
                  config.bounds().dividedAmong(permit.maxHolders()), logs.roles().isReplicated(id));
          step(replica, running);
        }
      }
    } catch (IOException e) {
      queue.onFailed(replica.log(), e);
      scheduleNext(0);
    }
  }

  private boolean isCurrent(HostedReplica replica) {
    return replica.role() != null
        && (proposal == null || proposal.isCurrent())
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
      queue.onFailed(log, failure);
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
      } else if (progress == Cleaner.Progress.SCANNED && proposal != null) {
        decide(proposal, replica, cleaner, startMs, 0);
      } else {
        throttle(startMs, () -> step(replica, cleaner));
      }
    }
  }

  /**
   * Waits a little for a comparison or a proof of leadership, since the scan may have been long.
   */
  private void decide(
      MarkProposal proposed, HostedReplica replica, Cleaner cleaner, long startMs, int polls) {
    try {
      if (!isCurrent(replica)
          || polls > MAX_SYNC_POLLS
          || !replica.log().compaction().passes().allows(cleaner)) {
        abortChanged(replica.log(), cleaner);
      } else if (queue.mayDecide(proposed.role())) {
        proposed.decide();
        proposal = null;
        throttle(startMs, () -> step(replica, cleaner));
      } else {
        Runnable again = () -> decide(proposed, replica, cleaner, startMs, polls + 1);
        timer = shard.timers().schedule(SYNC_POLL_MS, again);
      }
    } catch (IOException e) {
      queue.onFailed(replica.log(), e);
      abortPass(cleaner, 0);
    }
  }

  /** Returns false if the pass was abandoned. */
  private boolean apply(HostedReplica replica, Cleaner cleaner, Cleaner.Progress progress) {
    PartitionLog log = replica.log();
    try {
      return Failures.changeAndGet(
          () -> {
            Compaction passes = log.compaction().passes();
            if (passes.allows(cleaner) && passes.onStep(cleaner, progress)) {
              deleteRemovedFiles(replica);
              return true;
            }
            abortChanged(log, cleaner);
            return false;
          },
          e -> log.status().failUnexpectedly("compaction", e));
    } catch (IOException e) {
      queue.onFailed(log, e);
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

  /** The running passes share the rate limit. Both reads and writes count, hence the factor 2. */
  private void throttle(long startMs, Runnable next) {
    double dueMs = 2.0 * STEP_BYTES * permit.holders() * 1000 / config.maxBytesPerSecond();
    long tookMs = shard.clock().monotonicMs() - startMs;
    if (dueMs <= tookMs) {
      next.run();
    } else {
      timer = shard.timers().schedule((long) Math.ceil(dueMs - tookMs), next);
    }
  }

  private void finish(HostedReplica replica, Cleaner cleaner) {
    PartitionLog log = replica.log();
    queue.onCompacted(log);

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
            Reply.onFailure(failure ->
                LOG.debug(
                    "The files of an abandoned compaction remain until the next start: {}",
                    failure.getMessage())));
  }
}
