package dev.tidemark.logdir;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.log.LogOpenOptions;
import dev.tidemark.log.LogSummary;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.manifest.ManifestFile;
import dev.tidemark.shard.Failures;
import dev.tidemark.shard.Join;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Opens the logs at startup. A log is resumed from its checkpointed summary after a clean shutdown,
 * and also after a process kill if its file names and sizes show that nothing was written since the
 * checkpoint. The other logs are recovered. All I/O runs on several background threads.
 */
public final class LogOpener {
  private static final int QUEUES = 2;

  /** Logs per background task. */
  private static final int CHUNK_SIZE = 64;

  private final Shard shard;
  private final Function<PartitionLog, ShardCheckpoint> checkpoints;
  private final Listener listener;
  private final List<PendingOpen> inBackground = new ArrayList<>();
  private final StartupSyncs syncs;

  /** Receives each result on the shard. Exactly one of the log and the failure is non-null. */
  @FunctionalInterface
  public interface Listener {
    void onOpened(AssignedLog assigned, @Nullable PartitionLog log, @Nullable Throwable failure);
  }

  private record PendingOpen(
      AssignedLog assigned,
      LogDirectory logDir,
      Directory directory,
      LogOpenOptions options,
      @Nullable LogSummary summary,
      long expectedEndOffset,
      long syncedByReplay) {}

  private record Opened(
      AssignedLog assigned, @Nullable PartitionLog log, @Nullable Throwable failure) {}

  public LogOpener(
      Shard shard, Function<PartitionLog, ShardCheckpoint> checkpoints, Listener listener) {
    this.shard = shard;
    this.checkpoints = checkpoints;
    this.listener = listener;
    this.syncs = new StartupSyncs(shard.background());
  }

  /**
   * Opens a log immediately if that needs no I/O, and otherwise queues it for {@link #openAll}.
   *
   * @param isReplicated whether other replicas may follow this one, in which case its files are
   *     always checked
   * @param leaderEpoch the last epoch that can have records, according to metadata that includes
   *     this broker's registration
   */
  public void add(
      AssignedLog assigned, LogDirectory logDir, boolean isReplicated, int leaderEpoch) {
    Directory directory = logDir.directory().directory(assigned.id().dirName());
    LogDirCheckpoint.Entry entry = logDir.checkpointEntry(assigned.id());
    LogSummary summary = entry == null ? null : entry.summary();
    if (!isReplicated && summary != null && logDir.cleanShutdown() && logDir.holds(assigned.id())) {
      notifyListener(resume(assigned, directory, summary, true, shard.inApplicationTime().clock()));
      return;
    }
    long syncedByReplay = logDir.journal().takeSyncedEndOffset(assigned.id());
    // What the journal had was acknowledged, so damage there must not pass for an interrupted
    // write.
    long replayedPoint = Math.max(0, syncedByReplay - 1);
    LogOpenOptions options =
        entry == null
            ? new LogOpenOptions(logDir.wasClosedCleanly(assigned.id()), replayedPoint, 0)
            : new LogOpenOptions(
                logDir.cleanShutdown(),
                Math.max(
                    Math.max(entry.recoveryPoint(), replayedPoint), syncedEnd(summary, logDir)),
                entry.logStartOffset());
    // If the entry has no summary, the log may not have been recovered since an earlier power loss,
    // so writes may be missing.
    if (logDir.hasAllWritesOf(assigned.id()) && (entry == null || summary != null)) {
      options = options.withAllWrites();
    }
    boolean survived =
        summary != null
            && (logDir.isSameBoot() || logDir.cleanShutdown())
            && logDir.holds(assigned.id());
    LogSummary trusted = survived ? summary : null;
    long expectedEnd =
        Math.max(
            logDir.checkpointedHighWatermark(assigned.id()),
            trusted == null ? 0 : trusted.logEndOffset());
    inBackground.add(
        isReplicated
            ? new PendingOpen(
                assigned,
                logDir,
                directory,
                options
                    .withMarking(logDir.isSameBoot() || logDir.cleanShutdown())
                    .withMaxLeaderEpoch(leaderEpoch),
                trusted,
                expectedEnd,
                syncedByReplay)
            : new PendingOpen(assigned, logDir, directory, options, trusted, 0, syncedByReplay));
  }

  /**
   * The offset up to which a clean shutdown synced the log, or 0. It is used as the recovery point,
   * so that a missing directory is not mistaken for a new log.
   */
  private static long syncedEnd(@Nullable LogSummary summary, LogDirectory logDir) {
    return summary != null && logDir.cleanShutdown() ? summary.logEndOffset() : 0;
  }

  private void notifyListener(Opened opened) {
    listener.onOpened(opened.assigned(), opened.log(), opened.failure());
  }

  private void lowerAndNotify(Opened opened, Join join) {
    PartitionLog log = opened.log();
    if (log == null) {
      notifyListener(opened);
      return;
    }
    join.expectAnother();
    checkpoints
        .apply(log)
        .lowerToEndOf(
            log,
            0,
            failure -> {
              if (failure != null) {
                LogCloser.closeQuietly(log);
              }
              listener.onOpened(opened.assigned(), failure == null ? log : null, failure);
              join.arrive();
            });
  }

  /** Opens the queued logs, and calls {@code done} on the shard after the last one. */
  public void openAll(Runnable done) {
    int chunks = (inBackground.size() + CHUNK_SIZE - 1) / CHUNK_SIZE;
    Join join = Join.of(chunks, () -> syncAll(done));
    for (int chunk = 0; chunk < chunks; chunk++) {
      int from = chunk * CHUNK_SIZE;
      int to = Math.min(inBackground.size(), from + CHUNK_SIZE);
      List<PendingOpen> chunkLogs = List.copyOf(inBackground.subList(from, to));
      Clock clock = shard.inApplicationTime().clock();
      shard
          .background()
          .run(
              "open " + chunk % QUEUES,
              () -> chunkLogs.stream().map(pending -> open(pending, clock)).toList(),
              Reply.of(
                  opened -> onOpened(chunkLogs, opened, join),
                  failure ->
                      chunkLogs.forEach(
                          pending -> listener.onOpened(pending.assigned(), null, failure)),
                  join::arrive));
    }
  }

  private void onOpened(List<PendingOpen> chunk, List<Opened> results, Join join) {
    for (int i = 0; i < chunk.size(); i++) {
      PendingOpen pending = chunk.get(i);
      PartitionLog log = results.get(i).log();
      if (log != null && StartupSyncs.isNeededBy(log)) {
        syncs.add(
            pending.logDir(),
            new StartupSyncs.Unsynced(pending.assigned(), log, pending.syncedByReplay()));
      } else {
        lowerAndNotify(results.get(i), join);
      }
    }
  }

  private void syncAll(Runnable done) {
    Join join = Join.of(1, done);
    syncs.runAll(
        (assigned, log, failure) -> lowerAndNotify(new Opened(assigned, log, failure), join),
        join::arrive);
  }

  private static Opened open(PendingOpen pending, Clock clock) {
    return Failures.getOrElse(
        () -> openOrThrow(pending, clock), e -> new Opened(pending.assigned(), null, e));
  }

  private static Opened openOrThrow(PendingOpen pending, Clock clock) throws IOException {
    AssignedLog assigned = pending.assigned();
    LogSummary summary = pending.summary();
    List<String> names = summary == null ? List.of() : pending.directory().list();
    if (summary != null && summary.matchesFiles(pending.directory(), names)) {
      Opened resumed =
          resume(assigned, pending.directory(), summary, pending.options().cleanShutdown(), clock);
      if (resumed.log() != null) {
        resumed.log().manifest().loadFrom(names); // so that the shard need not
        resumed.log().files().markSegments(names);
      }
      return resumed;
    }
    if (summary != null && pending.options().cleanShutdown()) {
      summary.markSegmentsIn(assigned.id(), pending.directory());
    }
    // An expected end shows that a sync may have failed. The kernel retries the affected pages
    // only if
    // they are written again.
    boolean hadFailed = ManifestFile.read(pending.directory()).expectedEndOffset() > 0;
    PartitionLog log =
        openComplete(
            assigned,
            pending.directory(),
            hadFailed ? pending.options().withRewrite() : pending.options(),
            clock);
    updateExpectedEnd(log, pending);
    return new Opened(assigned, log, null);
  }

  /** Records the expected end of a log that is shorter, until the replica is admitted. */
  private static void updateExpectedEnd(PartitionLog log, PendingOpen pending) throws IOException {
    try {
      if (log.logEndOffset() < pending.expectedEndOffset()) {
        log.manifest().expectEnd(pending.expectedEndOffset());
      }
    } catch (IOException e) {
      LogCloser.closeQuietly(log);
      throw e;
    }
  }

  private static Opened resume(
      AssignedLog assigned, Directory directory, LogSummary summary, boolean clean, Clock clock) {
    try {
      PartitionLog log =
          PartitionLog.resume(assigned.id(), directory, assigned.config(), summary, clean, clock);
      return new Opened(assigned, log, null);
    } catch (CorruptLogException e) {
      return new Opened(assigned, null, e);
    }
  }

  /** Like {@link #openComplete}, and syncs the log if its topic requires that. */
  public static PartitionLog openChecked(
      AssignedLog assigned, Directory directory, LogOpenOptions options, Clock clock)
      throws IOException {
    PartitionLog log = openComplete(assigned, directory, options, clock);
    if (StartupSyncs.isNeededBy(log)) {
      StartupSyncs.runAlone(log);
    }
    return log;
  }

  /**
   * Opens a log, and throws if it ends below its recovery point, which means that files were lost.
   */
  private static PartitionLog openComplete(
      AssignedLog assigned, Directory directory, LogOpenOptions options, Clock clock)
      throws IOException {
    PartitionLog log =
        PartitionLog.open(assigned.id(), directory, assigned.config(), options, clock);
    if (log.logEndOffset() < options.recoveryPoint()) {
      long end = log.logEndOffset();
      log.close(false);
      throw new CorruptLogException(
          "%s ends at offset %d though it was synced up to %d: files are missing; if no other replica has the records, restore them from a backup"
              .formatted(directory.path(), end, options.recoveryPoint()));
    }
    return log;
  }
}
