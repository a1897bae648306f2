package dev.tidemark.logdir;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.shard.Join;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes logs cleanly at shutdown, on several background threads. If many logs need a sync, one
 * file system sync per log directory replaces their individual syncs.
 */
public final class LogCloser {
  private static final Logger LOG = LoggerFactory.getLogger(LogCloser.class);
  private static final int QUEUES = 4;
  private static final int CHUNK_SIZE = 128;

  /** Up to this number of logs are synced individually. */
  private static final int MAX_INDIVIDUAL_SYNCS = 64;

  /** The active segment, its two indexes, and the directory. */
  private static final int SYNCS_PER_LOG = 4;

  private final Shard shard;
  private final List<Directory> logDirs;
  private final Consumer<@Nullable Throwable> done;
  private final List<PartitionLog> unsynced = new ArrayList<>();
  private @Nullable Throwable failure;

  /** {@code done} runs on the shard after all logs are closed, with the first failure or null. */
  public LogCloser(Shard shard, List<Directory> logDirs, Consumer<@Nullable Throwable> done) {
    this.shard = shard;
    this.logDirs = List.copyOf(logDirs);
    this.done = done;
  }

  private interface Step {
    /** Returns true if the log still needs a sync. */
    boolean run(PartitionLog log) throws IOException;
  }

  /** The result of a step on one chunk of logs. */
  private record Outcome(List<PartitionLog> needSync, @Nullable IOException failure) {}

  /** Closes a log without syncing it. A failure is only logged. */
  public static void closeQuietly(PartitionLog log) {
    try {
      log.close(false);
    } catch (IOException e) {
      LOG.warn("Cannot close the log of {}: {}", log.id(), e.getMessage());
    }
  }

  /** Closes {@code logs} cleanly, and {@code failed} without a sync. */
  public void close(List<PartitionLog> logs, List<PartitionLog> failed) {
    inChunks(
        failed,
        log -> {
          log.close(false);
          return false;
        },
        () -> inChunks(logs, LogCloser::writeOut, this::syncAll));
  }

  private static boolean writeOut(PartitionLog log) throws IOException {
    boolean needsSync = log.files().writeOut();
    if (!needsSync) {
      log.files().closeSynced();
    }
    return needsSync;
  }

  private void syncAll() {
    List<PartitionLog> all = List.copyOf(unsynced);
    if (all.size() <= MAX_INDIVIDUAL_SYNCS) {
      closeEach(all, false);
      return;
    }
    shard
        .background()
        .run(
            "stop 0",
            () -> {
              int synced = 0;
              for (Directory logDir : logDirs) {
                List<String> names = namesIn(logDir, all);
                if (!names.isEmpty() && logDir.syncAll(names, SYNCS_PER_LOG * names.size())) {
                  synced += names.size();
                }
              }
              return synced == all.size();
            },
            Reply.of(synced -> closeEach(all, synced), syncFailure -> closeEach(all, false)));
  }

  private static List<String> namesIn(Directory logDir, List<PartitionLog> logs) {
    return logs.stream()
        .filter(log -> log.dir().path().equals(logDir.directory(log.id().dirName()).path()))
        .map(log -> log.id().dirName())
        .toList();
  }

  private void closeEach(List<PartitionLog> logs, boolean synced) {
    inChunks(
        logs,
        log -> {
          if (synced) {
            log.files().closeSynced();
          } else {
            log.close(true);
          }
          return false;
        },
        () -> done.accept(failure));
  }

  private void inChunks(List<PartitionLog> logs, Step step, Runnable next) {
    unsynced.clear();
    int chunks = (logs.size() + CHUNK_SIZE - 1) / CHUNK_SIZE;
    Join join = Join.of(chunks, next);
    for (int chunk = 0; chunk < chunks; chunk++) {
      int from = chunk * CHUNK_SIZE;
      List<PartitionLog> chunkLogs = logs.subList(from, Math.min(logs.size(), from + CHUNK_SIZE));
      shard
          .background()
          .run(
              "stop " + chunk % QUEUES,
              () -> runEach(chunkLogs, step),
              Reply.of(this::onChunkDone, this::addFailure, join::arrive));
    }
  }

  private static Outcome runEach(List<PartitionLog> logs, Step step) {
    List<PartitionLog> needSync = new ArrayList<>();
    IOException first = null;
    for (PartitionLog log : logs) {
      try {
        if (step.run(log)) {
          needSync.add(log);
        }
      } catch (IOException e) {
        if (first == null) {
          first = e;
        } else {
          first.addSuppressed(e);
        }
      }
    }
    return new Outcome(needSync, first);
  }

  private void onChunkDone(Outcome outcome) {
    unsynced.addAll(outcome.needSync());
    addFailure(outcome.failure());
  }

  private void addFailure(@Nullable Throwable error) {
    if (failure == null) {
      failure = error;
    } else if (error != null) {
      failure.addSuppressed(error);
    }
  }
}
