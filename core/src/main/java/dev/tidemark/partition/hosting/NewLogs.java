package dev.tidemark.partition.hosting;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.file.NewLogDirectory;
import dev.tidemark.logdir.AssignedLog;
import dev.tidemark.logdir.LogDirWork;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.logdir.LogDirectorySet;
import dev.tidemark.partition.Partitions;
import dev.tidemark.partition.ReplicaSlot;
import dev.tidemark.partition.SlotState;
import dev.tidemark.replica.HostedReplica;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the logs of partitions that are new on this broker, either on first access or a few per
 * event. Each log serves immediately, and its directory is created in the background. Owned by the
 * data shard.
 */
final class NewLogs {
  private static final Logger LOG = LoggerFactory.getLogger(NewLogs.class);

  /** Logs per event, and directories per background task. */
  private static final int SLICE = 16;

  /**
   * The longest time for which a response waits for new directories to be created, since a disk may
   * hang.
   */
  private static final long MAX_WAIT_MS = 2_000;

  private final Shard shard;
  private final LogDirectorySet logDirs;
  private final Partitions partitions;
  private final AssignmentCorrections corrections;
  private final Port port;

  private List<NewLog> awaitingDirectory = new ArrayList<>(0);
  private final Map<Runnable, Timers.Timer> waiting = new LinkedHashMap<>();
  private boolean isSliceQueued;
  private int tasksInFlight;

  private record NewLog(PartitionLog log, LogDirectory logDir) {}

  /** The operations on the hosted logs that creation needs. */
  interface Port {
    /** True while the broker applies metadata to its logs. */
    boolean isOpen();

    /** Whether the metadata still assigns a replica to this broker. */
    boolean isAssigned(LogId id);

    /** The current config, which may have changed while the log was pending. */
    LogConfig logConfig(String topic);

    LogDirWork work(LogDirectory logDir);

    /** Starts serving the log. */
    HostedReplica serve(PartitionLog log);

    /** Takes the partition offline, whether or not it was serving. */
    void wentOffline(LogId id, IOException cause);
  }

  NewLogs(
      Shard shard,
      LogDirectorySet logDirs,
      Partitions partitions,
      AssignmentCorrections corrections,
      Port port) {
    this.shard = shard;
    this.logDirs = logDirs;
    this.partitions = partitions;
    this.corrections = corrections;
    this.port = port;
  }

  /** Creates one slice of the pending partitions now, and the rest in later events. */
  void createPending() {
    boolean more = port.isOpen() && !isSliceQueued;
    for (int i = 0; i < SLICE && more; i++) {
      more = partitions.createNextPending();
    }
    if (more) {
      shard.execute(() -> {
        isSliceQueued = false;
        createPending();
      });
      isSliceQueued = true;
    } else {
      notifyIfIdle();
    }
  }

  /** Runs {@code action} once every new log has its directory or is offline, or after a timeout. */
  void afterCreation(Runnable action) {
    if (isIdle()) {
      action.run();
      return;
    }
    Runnable onTimeout =
        () -> {
          waiting.remove(action);
          action.run();
        };
    waiting.put(action, shard.timers().schedule(MAX_WAIT_MS, onTimeout));
  }

  private boolean isIdle() {
    return !isSliceQueued
        && awaitingDirectory.isEmpty()
        && tasksInFlight == 0
        && partitions.slots().successors().noneMatch(next -> port.isAssigned(next.id()));
  }

  private void notifyIfIdle() {
    if (!waiting.isEmpty() && isIdle()) {
      List<Runnable> actions = List.copyOf(waiting.keySet());
      waiting.values().forEach(Timers.Timer::cancel);
      waiting.clear();
      actions.forEach(Runnable::run);
    }
  }

  /** Frees a name. A log that has waited for it is left to {@link #createPending}. */
  void free(ReplicaSlot slot) {
    slot.transitionToFree();
    AssignedLog next = slot.successor();
    if (next != null && port.isAssigned(next.id())) {
      partitions.addPending(next);
    }
  }

  /** Creates a log; null if it must wait or cannot be created. */
  @Nullable HostedReplica createLog(AssignedLog assigned) {
    LogId id = assigned.id();
    ReplicaSlot slot = partitions.slots().of(id);
    if (slot.state() != SlotState.FREE) {
      slot.setSuccessor(assigned);
      return null;
    }
    LogDirectory holder = logDirs.logDirOf(id);
    if (holder != null) {
      slot.transitionToClearing(assigned);
      setAsideLeftover(holder, slot);
      return null;
    }
    try {
      LogDirectory logDir = logDirs.locateNew(assigned.directoryId());
      logDir.added(id);
      Directory target = logDir.directory().directory(id.dirName());
      PartitionLog log =
          PartitionLog.empty(
              id,
              new NewLogDirectory(id, target, () -> logDir.requireCreatable(id)),
              port.logConfig(id.topic()),
              shard.inApplicationTime().clock());
      if (awaitingDirectory.isEmpty()) {
        shard.execute(this::createDirectories);
      }
      awaitingDirectory.add(new NewLog(log, logDir));
      HostedReplica replica = port.serve(log);
      corrections.onFound(assigned, logDir);
      corrections.maybeSend();
      return replica;
    } catch (IOException e) {
      port.wentOffline(id, e);
      return null;
    }
  }

  /**
   * Sets aside a leftover partition directory. A new log must inherit no records, and its name must
   * exist in only one log directory.
   */
  private void setAsideLeftover(LogDirectory holder, ReplicaSlot slot) {
    LogId id = slot.id();
    port.work(holder)
        .run(
            LogDirWork.NAMES,
            () -> {
              holder.setAsideLeftover(id);
              return id;
            },
            Reply.whenDone(failure -> {
              if (failure != null && port.isOpen() && port.isAssigned(id)) {
                port.wentOffline(id, new IOException(failure.getMessage(), failure));
              } else {
                free(slot);
              }
              createPending();
            }));
  }

  /**
   * Queues the creation of the directories of all new logs. Call this before queuing a rename of
   * any of those directories.
   */
  void createDirectories() {
    if (awaitingDirectory.isEmpty()) {
      return;
    }
    List<NewLog> batch = awaitingDirectory;
    awaitingDirectory = new ArrayList<>(0);
    for (LogDirectory logDir : logDirs.all()) {
      List<PartitionLog> logs =
          batch.stream().filter(one -> one.logDir().equals(logDir)).map(NewLog::log).toList();
      if (!logs.isEmpty()) {
        tasksInFlight++;
        port.work(logDir)
            .run(
                LogDirWork.NAMES,
                () -> create(logs),
                Reply.of(
                    errors -> onCreated(logs, id -> String.valueOf(errors.get(id))),
                    failure -> onCreated(logs, id -> failure.toString())));
      }
    }
  }

  /** Runs in the background. Returns the error for each directory that could not be created. */
  private static Map<LogId, String> create(List<PartitionLog> logs) {
    Map<LogId, String> errors = new HashMap<>();
    for (PartitionLog log : logs) {
      try {
        log.dir().create();
        LOG.info("Created log for partition {} in {}", log.id(), log.dir().path());
      } catch (IOException e) {
        errors.put(log.id(), String.valueOf(e.getMessage()));
      }
    }
    return errors;
  }

  private void onCreated(List<PartitionLog> logs, Function<LogId, String> errors) {
    for (PartitionLog log : logs) {
      if (!port.isOpen() || partitions.replicaOf(log) == null) {
        continue;
      }
      if (log.files().hasDirectory()) {
        partitions.markChanged(log.id());
      } else if (log.failure() == null) { // otherwise a write has failed it, and it is reopened
        port.wentOffline(log.id(), new IOException(errors.apply(log.id())));
      }
    }
    tasksInFlight--;
    notifyIfIdle();
  }
}
