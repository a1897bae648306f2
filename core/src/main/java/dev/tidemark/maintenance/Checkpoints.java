package dev.tidemark.maintenance;

import dev.tidemark.log.LogId;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.logdir.LogDirCheckpoint;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.partition.HostedLogs;
import dev.tidemark.partition.Partitions;
import dev.tidemark.replica.HostedReplica;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes a shard's partitions to the checkpoint of each log directory. Only changed partitions are visited, and the other entries in the file are kept, so that idle partitions cost the shard no time or memory. Owned by the data shard. */
public final class Checkpoints {
  private static final Logger LOG = LoggerFactory.getLogger(Checkpoints.class);

  private final Partitions partitions;
  private final HostedLogs logs;

  private Set<String> written = new HashSet<>();
  private long visits;
  private boolean failing;

  public Checkpoints(Partitions partitions, HostedLogs logs) {
    this.partitions = partitions;
    this.logs = logs;
  }

  /** The number of partition visits so far. */
  long visits() {
    return visits;
  }

  /** Writes the changes since the previous call, and reports whether that succeeded in all directories. Returns false, and never calls {@code done}, if nothing has changed. */
  boolean writeChanges(Consumer<Boolean> done) {
    List<LogId> changed = partitions.takeChanged();
    List<LogDirectory> online = logs.onlineFolders();
    if (changed != null
        && changed.isEmpty()
        && online.stream().allMatch(folder -> logs.checkpointIn(folder).isComplete())) {
      return false;
    }
    Set<String> before = written;
    written = new HashSet<>();
    Round round =
        new Round(
            online.size(),
            (succeeded, failure) -> {
              ended(failure);
              done.accept(failure == null);
            });
    for (LogDirectory folder : online) {
      String path = folder.directory().path();
      if (changed != null && before.contains(path) && logs.checkpointIn(folder).isComplete()) {
        writeChanged(folder, changed, round);
      } else {
        writeAll(folder, round);
      }
      written.add(path);
    }
    return true;
  }

  /** Writes all entries. {@code done} gets the directories in which that succeeded, and any failure. */
  void writeAll(BiConsumer<List<LogDirectory>, @Nullable Throwable> done) {
    List<LogDirectory> online = logs.onlineFolders();
    Round round = new Round(online.size(), done);
    online.forEach(folder -> writeAll(folder, round));
  }

  /** After a failure, the next checkpoint rewrites all entries. */
  private void ended(@Nullable Throwable failure) {
    if (failure != null) {
      logs.suspectFolders();
      partitions.noteAllChanged();
      if (!failing) {
        LOG.error(
            "Cannot write the checkpoints; retrying. Until then, a start after a crash takes longer: {}",
            failure.getMessage());
      }
    }
    failing = failure != null;
  }

  private void writeChanged(LogDirectory folder, List<LogId> changed, Round round) {
    List<LogDirCheckpoint.Entry> entries = new ArrayList<>();
    List<LogId> gone = new ArrayList<>();
    for (LogId id : changed) {
      LogDirCheckpoint.Entry entry = entry(folder, id);
      if (entry == null) {
        gone.add(id);
      } else {
        entries.add(entry);
      }
    }
    logs.checkpointIn(folder).writeChanges(gone, entries, failure -> round.onDone(folder, failure));
  }

  private LogDirCheckpoint.@Nullable Entry entry(LogDirectory folder, LogId id) {
    if (partitions.isOffline(id)) {
      return offline(folder, id);
    }
    HostedReplica partition = partitions.replica(id.topicId(), id.partition());
    return partition != null && isIn(folder, partition.log()) ? entry(partition) : null;
  }

  /** A log that is listed without having a directory would count as lost after a kill. */
  private static boolean isIn(LogDirectory folder, PartitionLog log) {
    return log.hasDirectory() && folder.holds(log.id());
  }

  /** An offline partition keeps its entry. Without its recovery point, the next startup would truncate at the damage instead of reporting it. */
  private static LogDirCheckpoint.@Nullable Entry offline(LogDirectory folder, LogId id) {
    LogDirCheckpoint.Entry before = folder.known(id);
    return before == null ? null : before.withoutSummary();
  }

  private LogDirCheckpoint.Entry entry(HostedReplica partition) {
    visits++;
    return LogDirCheckpoint.Entry.of(partition, partition.log().summary());
  }

  private void writeAll(LogDirectory folder, Round round) {
    List<LogDirCheckpoint.Entry> now = new ArrayList<>();
    for (LogId id : partitions.offline()) {
      LogDirCheckpoint.Entry entry = offline(folder, id);
      if (entry != null) {
        now.add(entry);
      }
    }
    partitions.forEachReplica(
        partition -> {
          if (isIn(folder, partition.log())) {
            now.add(entry(partition));
          }
        });
    logs.checkpointIn(folder).writeAll(now, failure -> round.onDone(folder, failure));
  }

  /** One write to each online directory, of which there is always at least one. */
  private static final class Round {
    private final BiConsumer<List<LogDirectory>, @Nullable Throwable> done;
    private final List<LogDirectory> succeeded = new ArrayList<>();
    private @Nullable Throwable failure;
    private int left;

    Round(int directories, BiConsumer<List<LogDirectory>, @Nullable Throwable> done) {
      this.left = directories;
      this.done = done;
    }

    void onDone(LogDirectory folder, @Nullable Throwable failed) {
      if (failed == null) {
        succeeded.add(folder);
      } else {
        failure = failed;
      }
      if (--left == 0) {
        done.accept(succeeded, failure);
      }
    }
  }
}
