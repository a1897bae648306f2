package dev.tidemark.logdir;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Shard;
import dev.tidemark.log.CorruptLogException;
import dev.tidemark.log.ExpectedEndMarker;
import dev.tidemark.log.LogOpenOptions;
import dev.tidemark.log.LogSummary;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.shard.Join;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Opens the logs at startup. After a clean shutdown, a log is resumed from its checkpointed
 * summary. After a kill, so is a log whose file names and sizes show that nothing was written
 * since. The other logs are recovered. All I/O runs on several background threads.
 */
public final class LogOpener {
  private static final int QUEUES = 2;

  /** Logs per background task. */
  private static final int CHUNK_SIZE = 64;

  private final Shard shard;
  private final Listener listener;
  private final List<PendingOpen> inBackground = new ArrayList<>();

  /** Receives each result on the shard. Exactly one of the log and the failure is non-null. */
  @FunctionalInterface
  public interface Listener {
    void onOpened(AssignedLog assigned, @Nullable PartitionLog log, @Nullable Throwable failure);
  }

  private record PendingOpen(
      AssignedLog assigned,
      Directory directory,
      LogOpenOptions opening,
      @Nullable LogSummary left,
      long expectedEndOffset) {}

  private record Opened(
      AssignedLog assigned, @Nullable PartitionLog log, @Nullable Throwable failure) {}

  public LogOpener(Shard shard, Listener listener) {
    this.shard = shard;
    this.listener = listener;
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
    LogSummary left = entry == null ? null : entry.summary();
    if (!isReplicated && left != null && logDir.cleanShutdown() && logDir.holds(assigned.id())) {
      notifyListener(resume(assigned, directory, left, true, shard.inApplicationTime().clock()));
      return;
    }
    LogOpenOptions opening =
        entry == null
            ? new LogOpenOptions(logDir.wasClosedCleanly(assigned.id()), 0, 0)
            : new LogOpenOptions(
                logDir.cleanShutdown(),
                Math.max(entry.recoveryPoint(), syncedEnd(left, logDir)),
                entry.logStartOffset());
    // An entry without a summary may be that of a log that was never recovered after a power loss.
    if (logDir.hasAllWritesOf(assigned.id()) && (entry == null || left != null)) {
      opening = opening.withAllWrites();
    }
    boolean survived =
        left != null
            && (logDir.isSameBoot() || logDir.cleanShutdown())
            && logDir.holds(assigned.id());
    LogSummary summary = survived ? left : null;
    long expectedEnd =
        Math.max(
            logDir.checkpointedHighWatermark(assigned.id()),
            summary == null ? 0 : summary.logEndOffset());
    inBackground.add(
        isReplicated
            ? new PendingOpen(
                assigned,
                directory,
                opening
                    .withMarking(logDir.isSameBoot() || logDir.cleanShutdown())
                    .withMaxLeaderEpoch(leaderEpoch),
                summary,
                expectedEnd)
            : new PendingOpen(assigned, directory, opening, summary, 0));
  }

  /**
   * After a clean shutdown the whole log was synced, so a missing directory must not look like a
   * new log.
   */
  private static long syncedEnd(@Nullable LogSummary left, LogDirectory logDir) {
    return left != null && logDir.cleanShutdown() ? left.logEndOffset() : 0;
  }

  private void notifyListener(Opened opened) {
    listener.onOpened(opened.assigned(), opened.log(), opened.failure());
  }

  /** Opens the queued logs, and calls {@code done} on the shard after the last one. */
  public void openAll(Runnable done) {
    int chunks = (inBackground.size() + CHUNK_SIZE - 1) / CHUNK_SIZE;
    Join join = Join.of(chunks, done);
    for (int chunk = 0; chunk < chunks; chunk++) {
      int from = chunk * CHUNK_SIZE;
      int to = Math.min(inBackground.size(), from + CHUNK_SIZE);
      List<PendingOpen> openings = List.copyOf(inBackground.subList(from, to));
      Clock clock = shard.inApplicationTime().clock();
      shard
          .background()
          .run(
              "open " + chunk % QUEUES,
              () -> openings.stream().map(opening -> open(opening, clock)).toList(),
              (opened, failure) -> {
                if (opened != null) {
                  opened.forEach(this::notifyListener);
                } else {
                  openings.forEach(o -> listener.onOpened(o.assigned(), null, failure));
                }
                join.arrive();
              });
    }
  }

  private static Opened open(PendingOpen opening, Clock clock) {
    AssignedLog assigned = opening.assigned();
    try {
      LogSummary left = opening.left();
      if (left != null && left.matchesFiles(opening.directory())) {
        Opened resumed =
            resume(assigned, opening.directory(), left, opening.opening().cleanShutdown(), clock);
        if (resumed.log() != null) {
          resumed.log().markSegments();
          syncIfRequired(resumed.log());
        }
        return resumed;
      }
      if (left != null && opening.opening().cleanShutdown()) {
        left.markSegmentsIn(assigned.id(), opening.directory());
      }
      // A sync may have failed, and only a rewrite makes the kernel try its pages again.
      boolean hadFailed = ExpectedEndMarker.read(opening.directory()) > 0;
      PartitionLog log =
          openChecked(
              assigned,
              opening.directory(),
              hadFailed ? opening.opening().withRewrite() : opening.opening(),
              clock);
      updateMarker(log, opening, hadFailed);
      return new Opened(assigned, log, null);
    } catch (IOException | RuntimeException e) {
      return new Opened(assigned, null, e);
    }
  }

  /** The marker of a replicated log stays until the replica is admitted. */
  private static void updateMarker(PartitionLog log, PendingOpen opening, boolean hadMarker)
      throws IOException {
    try {
      if (log.logEndOffset() < opening.expectedEndOffset()) {
        ExpectedEndMarker.raise(log.dir(), opening.expectedEndOffset());
      } else if (hadMarker && opening.opening().marking() == LogOpenOptions.Marking.NONE) {
        ExpectedEndMarker.delete(log.dir());
      }
    } catch (IOException e) {
      LogCloser.closeQuietly(log);
      throw e;
    }
  }

  private static Opened resume(
      AssignedLog assigned, Directory directory, LogSummary left, boolean clean, Clock clock) {
    try {
      PartitionLog log =
          PartitionLog.resume(assigned.id(), directory, assigned.config(), left, clean, clock);
      return new Opened(assigned, log, null);
    } catch (CorruptLogException e) {
      return new Opened(assigned, null, e);
    }
  }

  /**
   * Opens a log, and throws if it ends below its recovery point, which means that files were lost.
   */
  public static PartitionLog openChecked(
      AssignedLog assigned, Directory directory, LogOpenOptions opening, Clock clock)
      throws IOException {
    PartitionLog log =
        PartitionLog.open(assigned.id(), directory, assigned.config(), opening, clock);
    if (log.logEndOffset() < opening.recoveryPoint()) {
      long end = log.logEndOffset();
      log.close(false);
      throw new CorruptLogException(
          "%s ends at offset %d though it was synced up to %d: files are missing; if no other replica has the records, restore them from a backup"
              .formatted(directory.path(), end, opening.recoveryPoint()));
    }
    syncIfRequired(log);
    return log;
  }

  /**
   * If the topic syncs before acknowledging, also syncs what the previous process left unsynced.
   */
  private static void syncIfRequired(PartitionLog log) throws IOException {
    if (!log.config().syncBeforeAck() || log.syncedEndOffset() == log.logEndOffset()) {
      return;
    }
    try {
      log.rewriteAndWait();
      log.releaseIdleFiles();
      log.releaseIdleFiles();
    } catch (IOException e) {
      log.close(false);
      throw e;
    }
  }
}
