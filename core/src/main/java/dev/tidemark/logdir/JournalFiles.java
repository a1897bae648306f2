package dev.tidemark.logdir;

import static java.util.Comparator.comparing;
import static java.util.Objects.requireNonNullElse;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Randomness;
import dev.tidemark.log.JournalWriter;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.journal.JournalReplay;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToLongFunction;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The journal files of one log directory, one for each data shard. They exist from their first use
 * until a clean shutdown or a replay. For that time, {@link LogDirIdentity#hasJournal} reveals
 * their loss. Methods that throw {@link IOException} block, and run at startup or in the
 * directory's {@linkplain LogDirWork#CHECKPOINTS checkpoint queue}.
 */
public final class JournalFiles {
  private static final Logger LOG = LoggerFactory.getLogger(JournalFiles.class);

  private final Directory directory;
  private final ToLongFunction<LogId> recoveryPoints;

  /** The logs that still need the old files of this journal. */
  private final Map<LogId, Unrestored> unrestored = new ConcurrentHashMap<>();

  /** The logs of this directory that need the journal of the one they were moved from. */
  private final Map<LogId, JournalFiles> movedFrom = new ConcurrentHashMap<>();

  /** By the name of the partition directory. */
  private final Map<String, Long> syncedByReplay = new ConcurrentHashMap<>();

  private List<JournalWriter> writers = List.of();

  /** Whether the files of an earlier process could not be removed yet. */
  private boolean hasOldFiles;

  private record Unrestored(Directory logDir, IOException failure) {}

  JournalFiles(Directory directory, ToLongFunction<LogId> recoveryPoints) {
    this.directory = directory;
    this.recoveryPoints = recoveryPoints;
  }

  /**
   * Restores the logs from the previous process's journal, if there is one, and removes it.
   *
   * @param own this journal's log directory, which is one of {@code logDirs}
   */
  void replay(LogDirectory own, List<LogDirectory> logDirs, Clock clock) throws IOException {
    List<Directory> all = logDirs.stream().map(LogDirectory::directory).toList();
    if (!LogDirIdentity.require(directory).hasJournal()) {
      removeLeftovers(own, all);
      return;
    }
    long startMs = clock.monotonicMs();
    JournalReplay.Outcome outcome;
    try {
      outcome =
          JournalReplay.atStartup(
              directory,
              all,
              recoveryPoints,
              !own.cleanShutdown(),
              damage -> reportLoss(own, all, damage));
    } catch (IOException e) {
      throw new IOException(
          "Cannot replay the journal of %s: %s. Repair that and start again. If a journal file stays unreadable, delete it to give up the records that only it has here"
              .formatted(directory.path(), e.getMessage()),
          e);
    }
    LOG.info(
        "Replayed {} bytes of the journal into {} partitions of {} in {} ms",
        outcome.bytes(),
        outcome.logs(),
        directory.path(),
        clock.monotonicMs() - startMs);
    outcome
        .failed()
        .forEach((id, failure) -> {
          LogDirectory home =
              own.holds(id)
                  ? own
                  : logDirs.stream().filter(one -> one.holds(id)).findFirst().orElse(null);
          if (home != null) {
            unrestored.put(id, new Unrestored(home.directory(), failure));
            if (!home.equals(own)) {
              home.journal().movedFrom.put(id, this);
            }
          }
        });
    outcome.syncedEndOffsets().forEach((id, end) -> syncedByReplay.put(id.dirName(), end));
    hasOldFiles = !unrestored.isEmpty() || !tryToRemove();
  }

  /**
   * Removes the files of an interrupted creation or removal, which have no frames. Frames show that
   * {@code meta.properties} was replaced. They are not replayed, since an earlier release may have
   * changed the logs meanwhile.
   */
  private void removeLeftovers(LogDirectory own, List<Directory> all) throws IOException {
    List<String> names = JournalReplay.filesIn(directory);
    for (String name : names) {
      if (JournalReplay.hasFrames(directory, name)) {
        reportLoss(own, all, LogDirIdentity.FILE + " was edited or replaced while it was in use");
        break;
      }
    }
    hasOldFiles = !names.isEmpty() && !tryToRemove();
  }

  /** Also covers the partitions that were moved by hand from here to another log directory. */
  private void reportLoss(LogDirectory own, List<Directory> all, String damage) throws IOException {
    List<String> suspect = new ArrayList<>();
    for (String name : own.knownPartitionDirs()) {
      for (Directory logDir : directory.exists(name) ? List.of(directory) : all) {
        if (logDir.exists(name) && JournalReplay.suspect(logDir.directory(name))) {
          suspect.add(name);
        }
      }
    }
    LOG.error(
        "The journal of {} cannot be replayed in full: {}. If the machine lost power, these partitions may lack acknowledged records here: {}. A replica is not elected until it has caught up with its leader; a partition without other replicas continues with what it has",
        directory.path(),
        damage,
        String.join(", ", suspect));
  }

  /** The offset up to which the replay at startup has synced a log, or 0. Returns it only once. */
  long takeSyncedEndOffset(LogId id) {
    return requireNonNullElse(syncedByReplay.remove(id.dirName()), 0L);
  }

  /** What the replay has synced says nothing about a directory that replaces this one. */
  void onRenamed(String partitionDir) {
    syncedByReplay.remove(partitionDir);
  }

  /** Restores a closed log before it is reopened after a failure. Runs in any queue. */
  public void restore(LogId id) throws IOException {
    JournalFiles previous = movedFrom.get(id);
    if (previous != null) {
      JournalReplay.afterMove(previous.directory, directory, id);
      previous.unrestored.remove(id);
      movedFrom.remove(id);
    }
    if (directory.exists(id.dirName())) {
      JournalReplay.beforeReopening(directory, id, recoveryPoints.applyAsLong(id));
      unrestored.remove(id);
    }
  }

  /** Throws if the replay at startup could not write to this log. Reopening it tries again. */
  public void requireRestored(LogId id) throws IOException {
    Unrestored log = movedFrom.getOrDefault(id, this).unrestored.get(id);
    if (log != null) {
      throw new IOException("it cannot be restored from the journal: " + log.failure.getMessage());
    }
  }

  /**
   * Returns the writer of a shard's file. The first call creates the files of all shards.
   *
   * @param maxBytes the limit for all files together
   */
  public JournalWriter writer(int shard, int shards, long maxBytes, Randomness randomness)
      throws IOException {
    if (writers.isEmpty()) {
      removeOldFiles();
      var _ = LogDirIdentity.require(directory); // an unmounted disk must get no journal
      List<JournalWriter> created = new ArrayList<>();
      for (int i = 0; i < shards; i++) {
        created.add(JournalWriter.create(directory, i, shards, randomness.nextLong(), maxBytes));
      }
      LogDirIdentity.setJournal(directory, true);
      writers = created;
    }
    return writers.get(shard);
  }

  private void removeOldFiles() throws IOException {
    if (hasOldFiles) {
      remove();
      hasOldFiles = false;
    }
  }

  /** Removes the journal, whose entries must all be in synced segments. Logs a failure. */
  public boolean tryToRemove() {
    try {
      remove();
      return true;
    } catch (IOException | LogDirRejectedException e) {
      LOG.warn(
          "Cannot remove the journal of {}, and will try again: {}",
          directory.path(),
          e.getMessage());
      return false;
    }
  }

  private void requireAllRestored() throws IOException {
    for (LogId id : unrestored.keySet().stream().sorted(comparing(LogId::dirName)).toList()) {
      Unrestored log = unrestored.get(id);
      if (log != null && log.logDir.exists(id.dirName())) {
        Uuid found = PartitionMetadataFile.read(log.logDir.directory(id.dirName()));
        if (found == null || found.equals(id.topicId())) {
          throw new IOException(id + " has yet to be restored from the journal of the last run");
        }
      }
    }
  }

  private void remove() throws IOException {
    requireAllRestored();
    LogDirIdentity identity = LogDirIdentity.require(directory);
    List<String> names = JournalReplay.filesIn(directory);
    if (!names.isEmpty()) {
      directory.sync(); // or a power loss could bring back a partition that the replay did not find
    }
    for (String name : names) {
      JournalReplay.empty(directory, name);
    }
    if (identity.hasJournal()) {
      LogDirIdentity.setJournal(directory, false);
    }
    for (String name : names) {
      directory.delete(name);
    }
  }
}
