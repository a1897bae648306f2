package dev.tidemark.logdir;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Randomness;
import dev.tidemark.log.JournalReplay;
import dev.tidemark.log.JournalWriter;
import dev.tidemark.log.LogId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The journal files of one log directory, one for each data shard. They exist from their first use
 * until a clean shutdown or a replay. Only for that time does the directory have {@link
 * LogDirIdentity#JOURNAL_FORMAT}, which a release without a journal rejects. Methods that throw
 * {@link IOException} block, and run at startup or in the directory's {@linkplain
 * LogDirWork#CHECKPOINTS checkpoint queue}.
 */
public final class JournalFiles {
  private static final Logger LOG = LoggerFactory.getLogger(JournalFiles.class);

  /** The journal takes no more than this fraction of a small volume. */
  private static final int VOLUME_FRACTION = 16;

  private final Directory directory;
  private List<JournalWriter> writers = List.of();
  private Map<LogId, IOException> unrestored = Map.of();
  private boolean hasOldFiles;

  JournalFiles(Directory directory) {
    this.directory = directory;
  }

  /** Restores the logs from the previous process's journal, if there is one, and removes it. */
  public void replay(List<Directory> allLogDirs, boolean wasShutDownCleanly, Clock clock)
      throws IOException {
    if (identity().formatVersion() < LogDirIdentity.JOURNAL_FORMAT) {
      removeLeftovers();
      return;
    }
    long startMs = clock.monotonicMs();
    JournalReplay.Outcome outcome =
        JournalReplay.atStartup(directory, allLogDirs, !wasShutDownCleanly);
    LOG.info(
        "Replayed {} bytes of the journal into {} partitions of {} in {} ms",
        outcome.bytes(),
        outcome.logs(),
        directory.path(),
        clock.monotonicMs() - startMs);
    if (outcome.damage() != null) {
      reportLoss(outcome.damage(), outcome.suspect());
    }
    unrestored = outcome.failed();
    for (Map.Entry<LogId, IOException> failed : unrestored.entrySet()) {
      if (!directory.exists(failed.getKey().dirName())) {
        throw failed.getValue(); // it was moved to a directory that cannot retry from this journal
      }
    }
    hasOldFiles = !unrestored.isEmpty() || !tryToRemove();
  }

  /**
   * Removes the files of an interrupted creation or removal, which have no frames. Frames show that
   * {@code meta.properties} was replaced. They are not replayed, since an earlier release may have
   * changed the logs meanwhile.
   */
  private void removeLeftovers() throws IOException {
    List<String> names = JournalReplay.filesIn(directory);
    for (String name : names) {
      if (JournalReplay.hasFrames(directory, name)) {
        reportLoss(
            LogDirIdentity.FILE + " was edited or replaced while the journal was in use",
            JournalReplay.suspectAll(directory));
        break;
      }
    }
    hasOldFiles = !names.isEmpty() && !tryToRemove();
  }

  private void reportLoss(String damage, List<String> partitions) {
    LOG.error(
        "The journal of {} cannot be replayed in full: {}. If the machine lost power, these partitions may lack acknowledged records here: {}. A replica is not elected until it has caught up with its leader; a partition without other replicas continues with what it has",
        directory.path(),
        damage,
        String.join(", ", partitions));
  }

  /** False while the previous process's files must stay, so that logs are synced directly. */
  public boolean isUsable() {
    return !hasOldFiles;
  }

  /** Throws if the replay at startup could not write to this log. Reopening it tries again. */
  public void requireRestored(LogId id) throws IOException {
    IOException failure = unrestored.get(id);
    if (failure != null) {
      throw new IOException("it cannot be restored from the journal: " + failure.getMessage());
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
      LogDirIdentity identity = identity();
      long fileBytes = Math.min(maxBytes, directory.totalBytes() / VOLUME_FRACTION) / shards;
      List<JournalWriter> created = new ArrayList<>();
      for (int i = 0; i < shards; i++) {
        created.add(JournalWriter.create(directory, i, shards, randomness.nextLong(), fileBytes));
      }
      setFormat(identity, LogDirIdentity.JOURNAL_FORMAT);
      writers = created;
    }
    return writers.get(shard);
  }

  /** Removes the journal, whose entries must all be in synced segments. Logs a failure. */
  public boolean tryToRemove() {
    try {
      List<String> names = JournalReplay.filesIn(directory);
      for (String name : names) {
        JournalReplay.empty(directory, name);
      }
      LogDirIdentity identity = identity();
      if (identity.formatVersion() == LogDirIdentity.JOURNAL_FORMAT) {
        setFormat(identity, LogDirIdentity.BASE_FORMAT);
      }
      for (String name : names) {
        directory.delete(name);
      }
      return true;
    } catch (IOException | LogDirRejectedException e) {
      LOG.warn(
          "Cannot remove the journal of {}; the next start tries again, and until then partitions are synced one by one: {}",
          directory.path(),
          e.getMessage());
      return false;
    }
  }

  private void setFormat(LogDirIdentity identity, int format) throws IOException {
    BrokerEpochFiles.detachFromMetaProperties(directory);
    identity.withFormat(format).write(directory);
  }

  private LogDirIdentity identity() throws IOException {
    return LogDirIdentity.read(directory)
        .orElseThrow(
            () -> new IOException(directory.path() + "/" + LogDirIdentity.FILE + " is missing"));
  }
}
