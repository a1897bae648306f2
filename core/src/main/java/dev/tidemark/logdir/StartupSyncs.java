package dev.tidemark.logdir;

import dev.tidemark.env.Background;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Reply;
import dev.tidemark.log.FlushTask;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.SharedSync;
import dev.tidemark.shard.Failures;
import dev.tidemark.shard.Join;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/**
 * Syncs what the previous process left unsynced in the logs that sync before they acknowledge,
 * before they serve. The logs of a log directory share their syncs. Owned by the shard.
 */
final class StartupSyncs {
  /** Bounds the files that are open at a time. */
  private static final int MAX_LOGS_PER_SYNC = 1024;

  /** See {@code LogSyncs.rewriteAndFlush} for {@code syncedByReplay}. */
  record Unsynced(AssignedLog assigned, PartitionLog log, long syncedByReplay) {}

  private final Background background;
  private final Map<LogDirectory, List<Unsynced>> waiting = new LinkedHashMap<>();

  StartupSyncs(Background background) {
    this.background = background;
  }

  static boolean isNeededBy(PartitionLog log) {
    return log.config().syncBeforeAck() && log.syncs().syncedEndOffset() != log.logEndOffset();
  }

  /** Syncs one log on the calling thread, and closes it if that fails. */
  static void runAlone(PartitionLog log) throws IOException {
    Failures.runOrUndo(() -> finish(log, log.syncs().rewriteAndFlush(0)), () -> log.close(false));
  }

  void add(LogDirectory logDir, Unsynced log) {
    waiting.computeIfAbsent(logDir, key -> new ArrayList<>()).add(log);
  }

  /** Passes each log to the listener, or its failure once it is closed. Then calls {@code done}. */
  void runAll(LogOpener.Listener listener, Runnable done) {
    Join join = Join.of(1, done);
    waiting.forEach((logDir, logs) -> {
      for (List<Unsynced> chunk :
          logs.stream().gather(Gatherers.windowFixed(MAX_LOGS_PER_SYNC)).toList()) {
        join.expectAnother();
        background.run(
            "open " + logDir.directory().path(),
            () -> sync(logDir.directory(), chunk),
            Reply.of(
                failures -> chunk.forEach(one -> report(one, failures.get(one), listener)),
                failure -> chunk.forEach(one -> report(one, failure, listener)),
                join::arrive));
      }
    });
    waiting.clear();
    join.arrive();
  }

  private static void report(
      Unsynced one, @Nullable Throwable failure, LogOpener.Listener listener) {
    if (failure != null) {
      LogCloser.closeQuietly(one.log());
    }
    listener.onOpened(one.assigned(), failure == null ? one.log() : null, failure);
  }

  /** Returns the failures. Blocks. */
  private static Map<Unsynced, Exception> sync(Directory logDir, List<Unsynced> logs) {
    Map<Unsynced, Exception> failures = new HashMap<>();
    Map<Unsynced, FlushTask> tasks = new LinkedHashMap<>();
    for (Unsynced one : logs) {
      boolean _ =
          Failures.tryRun(
              () -> tasks.put(one, one.log().syncs().rewriteAndFlush(one.syncedByReplay())),
              failure -> failures.put(one, failure));
    }
    boolean _ = SharedSync.tryRun(logDir, List.copyOf(tasks.values()));
    tasks.forEach((one, task) -> {
      boolean _ =
          Failures.tryRun(() -> finish(one.log(), task), failure -> failures.put(one, failure));
    });
    return failures;
  }

  private static void finish(PartitionLog log, FlushTask task) throws IOException {
    task.runAndComplete();
    log.files().releaseIdleFiles(); // the first call only finds that they were used
    log.files().releaseIdleFiles();
  }
}
