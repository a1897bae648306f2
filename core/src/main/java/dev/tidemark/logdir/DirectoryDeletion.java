package dev.tidemark.logdir;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Timers;
import dev.tidemark.log.common.LogId;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.replica.losttail.LostTails;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the directories of one shard's partitions in one log directory, in the background. Each
 * is first renamed, which frees its name, and is removed after a delay. Owned by the data shard.
 */
public final class DirectoryDeletion {
  private static final Logger LOG = LoggerFactory.getLogger(DirectoryDeletion.class);

  /** Directories per background task. */
  private static final int MAX_BATCH = 128;

  private final Timers timers;
  private final LogDirectory logDir;
  private final LogDirWork work;
  private final ShardCheckpoint checkpoint;
  private final Runnable onNamesFreed;
  private final Set<LogId> leaving = new LinkedHashSet<>();
  private final ArrayDeque<Deletion> ready = new ArrayDeque<>(0);

  /** The leaving partitions whose topic was deleted meanwhile, so their lost tails must go too. */
  private final Set<LogId> orphaned = new HashSet<>();

  private int unfinished;
  private boolean isRenaming;
  private @Nullable Runnable whenIdle;

  /**
   * A partition to delete.
   *
   * @param isReassigned whether it was reassigned to other brokers, in which case its lost tails
   *     are kept
   * @param isSyncing whether a sync or truncation may still use the directory's name
   * @param delayMs the time from the rename until the files are removed
   * @param done runs after the rename, even if that has failed
   */
  public record Deletion(
      LogId id, boolean isReassigned, boolean isSyncing, long delayMs, Runnable done) {}

  public DirectoryDeletion(
      Timers timers,
      LogDirectory logDir,
      LogDirWork work,
      ShardCheckpoint checkpoint,
      Runnable onNamesFreed) {
    this.timers = timers;
    this.logDir = logDir;
    this.work = work;
    this.checkpoint = checkpoint;
    this.onNamesFreed = onNamesFreed;
  }

  /** Reassigned partitions whose directories, with their lost tails, have yet to be renamed. */
  public List<LogId> leaving() {
    return List.copyOf(leaving);
  }

  /** Runs {@code action} once no directory waits to be created or renamed. */
  public void whenIdle(Runnable action) {
    if (unfinished == 0) {
      work.afterQueued(LogDirWork.NAMES, action);
    } else {
      whenIdle = action;
    }
  }

  /** Deletes the directory of a closed log. */
  public void delete(Deletion deletion) {
    unfinished++;
    if (!deletion.isReassigned()) {
      renameAfterSyncs(deletion);
      return;
    }
    leaving.add(deletion.id());
    // Removes the checkpoint entry first. Otherwise the partition would be reported as missing if
    // it were assigned here again.
    logDir.forget(deletion.id());
    checkpoint.forget(
        deletion.id(),
        failure -> {
          if (failure != null) {
            logDir.warnNotForgotten(deletion.id(), failure);
          }
          renameAfterSyncs(deletion);
        });
  }

  private void renameAfterSyncs(Deletion deletion) {
    if (deletion.isSyncing()) {
      work.afterQueued(PartitionReplica.SYNCS, () -> enqueue(deletion));
    } else {
      enqueue(deletion);
    }
  }

  private void enqueue(Deletion deletion) {
    ready.add(deletion);
    renameNext();
  }

  private void renameNext() {
    if (isRenaming || ready.isEmpty()) {
      return;
    }
    isRenaming = true;
    List<Deletion> batch = new ArrayList<>();
    while (batch.size() < MAX_BATCH && !ready.isEmpty()) {
      batch.add(ready.remove());
    }
    work.run(
        LogDirWork.NAMES,
        () -> rename(batch),
        Reply.of(
            namesByDelay ->
                namesByDelay.forEach((ms, names) -> timers.schedule(ms, () -> remove(names))),
            failure ->
                LOG.error(
                    "Cannot rename the directories of deleted partitions in {}",
                    logDir.directory().path(),
                    failure),
            () -> onRenamed(batch)));
  }

  /** Runs in the background. */
  private Map<Long, List<String>> rename(List<Deletion> batch) {
    Map<Long, List<String>> namesByDelay = new TreeMap<>();
    for (Deletion deletion : batch) {
      LogId id = deletion.id();
      try {
        if (logDir.holds(id) && logDir.confirmOwner(id)) {
          String name =
              deletion.isReassigned()
                  ? logDir.renameAfterReassignment(id)
                  : logDir.renameForDeletion(id);
          namesByDelay.computeIfAbsent(deletion.delayMs(), ms -> new ArrayList<>()).add(name);
          LOG.info("Deleted the log of {}; its files are scheduled for removal", id);
        }
      } catch (IOException e) {
        LOG.error("Cannot delete the log of {}; its directory remains", id, e);
      }
    }
    return namesByDelay;
  }

  private void onRenamed(List<Deletion> batch) {
    isRenaming = false;
    unfinished -= batch.size();
    batch.forEach(deletion -> deletion.done().run());
    batch.forEach(deletion -> leaving.remove(deletion.id()));
    List<Uuid> deletedTopics =
        batch.stream().map(Deletion::id).filter(orphaned::remove).map(LogId::topicId).toList();
    if (!deletedTopics.isEmpty()) {
      deleteLostTails(deletedTopics);
    }
    renameNext();
    onNamesFreed.run();
    Runnable action = whenIdle;
    if (action != null && unfinished == 0) {
      whenIdle = null;
      whenIdle(action);
    }
  }

  /** Schedules the removal of a directory that has already been renamed. */
  public void deleteLater(String name, long delayMs) {
    timers.schedule(delayMs, () -> remove(List.of(name)));
  }

  private void remove(List<String> names) {
    work.run(
        "delete",
        () -> {
          names.forEach(name -> remove(logDir.directory(), name));
          return names;
        },
        Reply.onFailure(failure ->
            LOG.error(
                "Cannot remove the directories of deleted partitions in {}",
                logDir.directory().path(),
                failure)));
  }

  private static void remove(Directory directory, String name) {
    try {
      LostTailDirectory.deleteRest(directory, name);
    } catch (IOException e) {
      LOG.error("{}/{} cannot be deleted", directory.path(), name, e);
    }
  }

  /** Deletes the lost tails that reassigned partitions of these deleted topics have left behind. */
  public void deleteLostTails(List<Uuid> topicIds) {
    leaving.stream().filter(id -> topicIds.contains(id.topicId())).forEach(orphaned::add);
    Directory directory = logDir.directory();
    // Runs after the pending renames, because they may create lost tail directories. Uses a shared
    // queue, because every shard finds and deletes the same directories.
    work.afterQueued(
        LogDirWork.NAMES,
        () ->
            work.shared()
                .run(
                    LostTails.QUEUE,
                    () -> {
                      LostTailDirectory.deleteAllOf(topicIds, directory);
                      return directory;
                    },
                    Reply.onFailure(failure ->
                        LOG.error(
                            "Lost tails in {} cannot be deleted", directory.path(), failure))));
  }
}
