package dev.tidemark.maintenance;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogId;
import dev.tidemark.logdir.LogDirCheckpoint;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.logdir.ShardCheckpoint;
import dev.tidemark.partition.Partitions;
import dev.tidemark.partition.hosting.HostedLogs;
import dev.tidemark.replica.HostedReplica;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes a shard's partitions to the checkpoint of each log directory. Only changed partitions are
 * visited, and the other entries in the file are kept, so that idle partitions cost the shard no
 * time or memory. Owned by the data shard.
 */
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

  /**
   * Writes the changes since the previous call, and reports whether that succeeded in all
   * directories. Returns false, and never calls {@code done}, if nothing has changed.
   */
  boolean writeChanges(Visits steps, Consumer<Boolean> done) {
    List<LogId> changed = partitions.takeChanged();
    List<LogDirectory> online = logs.onlineLogDirs();
    if (changed != null
        && changed.isEmpty()
        && online.stream().allMatch(logDir -> logs.checkpointIn(logDir).isComplete())) {
      return false;
    }
    Set<String> before = written;
    written = new HashSet<>();
    Round round =
        new Round(
            online.size(),
            (succeeded, failure) -> {
              onWritten(failure);
              done.accept(failure == null);
            });
    for (LogDirectory logDir : online) {
      String path = logDir.directory().path();
      if (changed != null && before.contains(path) && logs.checkpointIn(logDir).isComplete()) {
        writeChanged(logDir, changed, round);
      } else {
        writeAllInSteps(logDir, steps, round);
      }
      written.add(path);
    }
    return true;
  }

  /**
   * Writes all entries. {@code done} gets the directories in which that succeeded, and any failure.
   */
  void writeAll(BiConsumer<List<LogDirectory>, @Nullable Throwable> done) {
    List<LogDirectory> online = logs.onlineLogDirs();
    Round round = new Round(online.size(), done);
    online.forEach(logDir -> writeAll(logDir, round));
  }

  /** After a failure, the next checkpoint rewrites all entries. */
  private void onWritten(@Nullable Throwable failure) {
    if (failure != null) {
      logs.suspectLogDirs();
      partitions.markAllChanged();
      if (!failing) {
        LOG.error(
            "Cannot write the checkpoints; retrying. Until then, a start after a crash takes longer: {}",
            failure.getMessage());
      }
    }
    failing = failure != null;
  }

  private void writeChanged(LogDirectory logDir, List<LogId> changed, Round round) {
    List<LogDirCheckpoint.Entry> entries = new ArrayList<>();
    List<LogId> gone = new ArrayList<>();
    for (LogId id : changed) {
      LogDirCheckpoint.Entry entry = entry(logDir, id);
      if (entry == null) {
        gone.add(id);
      } else {
        entries.add(entry);
      }
    }
    logs.checkpointIn(logDir).writeChanges(gone, entries, failure -> round.onDone(logDir, failure));
  }

  private LogDirCheckpoint.@Nullable Entry entry(LogDirectory logDir, LogId id) {
    if (partitions.isOffline(id)) {
      return offline(logDir, id);
    }
    HostedReplica partition = partitions.replica(id.topicId(), id.partition());
    return partition != null && isIn(logDir, partition.log()) ? entry(partition) : null;
  }

  /**
   * Whether the log belongs in this directory's checkpoint. A log whose partition directory does
   * not exist yet is left out, or it would be reported as lost after a kill.
   */
  private static boolean isIn(LogDirectory logDir, PartitionLog log) {
    return log.files().hasDirectory() && logDir.holds(log.id());
  }

  /**
   * An offline partition keeps its entry. Without its recovery point, the next startup would
   * truncate at the damage instead of reporting it.
   */
  private static LogDirCheckpoint.@Nullable Entry offline(LogDirectory logDir, LogId id) {
    LogDirCheckpoint.Entry before = logDir.checkpointEntry(id);
    return before == null ? null : before.withoutSummary();
  }

  private LogDirCheckpoint.Entry entry(HostedReplica partition) {
    visits++;
    return LogDirCheckpoint.Entry.of(partition, partition.log().files().summary());
  }

  private List<LogId> allIds() {
    List<LogId> ids = new ArrayList<>(partitions.offline());
    partitions.visitReplicas(partition -> ids.add(partition.log().id()));
    return ids;
  }

  private void writeAll(LogDirectory logDir, Round round) {
    List<LogDirCheckpoint.Entry> entries =
        allIds().stream().map(id -> entry(logDir, id)).filter(Objects::nonNull).toList();
    logs.checkpointIn(logDir).writeAll(entries, failure -> round.onDone(logDir, failure));
  }

  /**
   * Collects all entries over several events, and then writes them. Slightly stale entries are
   * harmless, as they would also become stale while waiting for the disk. The exception is a log
   * whose entry in the file was edited meanwhile, so those entries are collected again in the last
   * step.
   */
  private void writeAllInSteps(LogDirectory logDir, Visits steps, Round round) {
    ShardCheckpoint file = logs.checkpointIn(logDir);
    Map<LogId, LogDirCheckpoint.Entry> entries = new LinkedHashMap<>();
    Consumer<LogId> collect = id -> entries.compute(id, (key, older) -> entry(logDir, key));
    Set<LogId> edited = new LinkedHashSet<>();
    file.onEdit(edited::add);
    steps.forEach(
        allIds(),
        collect,
        () -> {
          file.onEdit(id -> {});
          edited.forEach(collect);
          file.writeAll(List.copyOf(entries.values()), failure -> round.onDone(logDir, failure));
        });
  }

  /** One write to each online directory, of which there is always at least one. */
  private static final class Round {
    private final BiConsumer<List<LogDirectory>, @Nullable Throwable> done;
    private final List<LogDirectory> succeeded = new ArrayList<>();
    private @Nullable Throwable failure;
    private int remaining;

    Round(int directories, BiConsumer<List<LogDirectory>, @Nullable Throwable> done) {
      this.remaining = directories;
      this.done = done;
    }

    void onDone(LogDirectory logDir, @Nullable Throwable failed) {
      if (failed == null) {
        succeeded.add(logDir);
      } else {
        failure = failed;
      }
      if (--remaining == 0) {
        done.accept(succeeded, failure);
      }
    }
  }
}
