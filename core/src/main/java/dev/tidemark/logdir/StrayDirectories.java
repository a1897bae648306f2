package dev.tidemark.logdir;

import dev.tidemark.env.Directory;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.file.PartitionFiles;
import dev.tidemark.log.manifest.ManifestFile;
import dev.tidemark.log.manifest.ReplicaManifest;
import dev.tidemark.quorum.SingleVoterLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renames, at startup, the partition directories that belong to no topic or to a partition that was
 * reassigned to other brokers. A directory is deleted here only if the metadata records its topic's
 * deletion. All others are kept as strays, so that a topic's data survives even if the metadata has
 * lost the topic.
 */
public final class StrayDirectories {
  private static final Logger LOG = LoggerFactory.getLogger(StrayDirectories.class);

  private final LogDirectorySet logDirs;
  private final Set<Uuid> deletedTopics;
  private final List<Renamed> toDelete = new ArrayList<>();

  /** A directory of a deleted topic, under its new name. */
  public record Renamed(LogDirectory logDir, String name) {}

  public StrayDirectories(LogDirectorySet logDirs, Set<Uuid> deletedTopics) {
    this.logDirs = logDirs;
    this.deletedTopics = deletedTopics;
  }

  /**
   * Blocks. Runs once per node, before any log is opened.
   *
   * @param assigned the logs of all shards according to {@code image}
   * @return the directories to delete after the usual delay
   */
  public List<Renamed> run(MetadataImage image, List<AssignedLog> assigned) {
    setAside(image, assigned);
    logDirs.all().forEach(logDir -> deleteFutureLogs(logDir, assigned));
    return toDelete;
  }

  /**
   * Deletes the future logs of partitions that are not assigned to this broker. That of an assigned
   * partition is left to the partition's shard, since it may show which log directory has the
   * partition.
   */
  private static void deleteFutureLogs(LogDirectory logDir, List<AssignedLog> assigned) {
    Set<String> names = new TreeSet<>(logDir.futureLogs());
    if (!names.isEmpty()) {
      assigned.forEach(log -> names.remove(LogDirectory.futureName(log.id())));
    }
    for (String name : names) {
      try {
        if (logDir.takeFutureLog(name)) {
          logDir.directory().delete(name);
        }
      } catch (IOException e) {
        LOG.warn("Cannot delete a future log; it remains until the next start: {}", e.getMessage());
      }
    }
  }

  /**
   * Renames the directories that neither {@code assigned} nor the topics of {@code image} account
   * for.
   */
  private void setAside(MetadataImage image, List<AssignedLog> assigned) {
    Map<String, AssignedLog> expected = new HashMap<>();
    assigned.forEach(log -> expected.put(log.id().dirName(), log));
    for (LogDirectory logDir : logDirs.all()) {
      for (String name : logDir.partitionDirs()) {
        if (!name.equals(SingleVoterLog.LOG_ID.dirName())) {
          setAsideIfStray(image, logDir, name, expected.get(name));
        }
      }
      deleteLostTails(logDir);
    }
    if (logDirs.all().stream().noneMatch(LogDirectory::hasStrays)) {
      return; // the common case, which needs no loop over the partitions
    }
    for (AssignedLog log : assigned) {
      if (logDirs.logDirOf(log.id()) == null) {
        restoreStray(log);
      }
      resumeReplacement(image, log);
    }
  }

  /** Deletes the lost tails of topics that were deleted while the broker was down. */
  private void deleteLostTails(LogDirectory logDir) {
    List<Uuid> deleted = new ArrayList<>();
    for (String name : logDir.lostTailDirs()) {
      Uuid found = logDir.topicIdIn(name);
      if (found != null && deletedTopics.contains(found)) {
        deleted.add(found);
      }
    }
    try {
      if (!deleted.isEmpty()) {
        LostTailDirectory.deleteAllOf(deleted, logDir.directory());
      }
    } catch (IOException e) {
      LOG.error("Lost tails in {} cannot be deleted", logDir.directory().path(), e);
    }
  }

  /**
   * Restores a stray directory whose topic is in the metadata again, for example after the metadata
   * was restored from a backup.
   */
  private void restoreStray(AssignedLog log) {
    LogId id = log.id();
    for (LogDirectory logDir : logDirs.all()) {
      // Only a stray in the assigned log directory is restored, since any other was left by a move.
      // If the checkpoint lists the partition, its directory is missing and a stray must not
      // replace it.
      boolean isRestorable =
          logDir.directoryId().equals(log.directoryId()) && !logDir.isCheckpointed(id);
      try {
        if (isRestorable && logDir.restoreStray(id)) {
          LOG.warn(
              "Restored {}/{} from its stray directory, since its topic is known again",
              logDir.directory().path(),
              id.dirName());
          return;
        }
      } catch (IOException e) {
        LOG.error("Cannot restore the stray directory of {}", id, e);
      }
    }
  }

  private void setAsideIfStray(
      MetadataImage image, LogDirectory logDir, String name, @Nullable AssignedLog expected) {
    boolean copy =
        expected != null && logDirs.isDuplicate(logDir, expected.id(), expected.directoryId());
    if (expected != null && logDir.isCheckpointed(expected.id()) && !copy) {
      return;
    }
    Uuid found = logDir.topicIdIn(name);
    boolean isMoving =
        expected != null && logDirs.hasFutureLog(expected.id(), expected.directoryId());
    if (found == null && !copy && !isMoving && hasUnidentifiedRecords(logDir, name)) {
      setAsideUnidentified(image, logDir, name, expected);
      return;
    }
    boolean stray =
        expected == null
            ? found != null && !isManualCopy(image, idOf(name, found))
            : copy || (found != null && !found.equals(expected.id().topicId()));
    String path = logDir.directory().path() + "/" + name;
    if (!stray) {
      if (expected == null) {
        LOG.warn("{} belongs to no partition of this broker; it is left alone", path);
      }
      return;
    }
    try {
      if (found != null && deletedTopics.contains(found)) {
        LOG.info(
            "{} belongs to a topic that was deleted; its files are scheduled for removal", path);
        toDelete.add(new Renamed(logDir, logDir.renameForDeletion(name, found)));
        return;
      }
      if (found != null) {
        logDir.forgetAtStartup(idOf(name, found));
      }
      String renamed = logDir.setAside(name);
      LOG.warn(
          "{} belongs to {}; it was renamed to {}, and stays until you delete it, or a leader confirms that it has all of its records",
          path,
          owner(image, found, expected),
          renamed);
    } catch (IOException e) {
      LOG.error("{} belongs to no partition of this log directory and cannot be renamed", path, e);
    }
  }

  /**
   * Whether a power loss may have destroyed the topic id of a directory that the checkpoint does
   * not account for. Its records were then never synced, since the first sync includes the id. They
   * may belong to an earlier topic of the same name.
   */
  private static boolean hasUnidentifiedRecords(LogDirectory logDir, String name) {
    try {
      return !logDir.cleanShutdown()
          && !logDir.isSameBoot()
          && PartitionFiles.hasRecordsWithoutTopicId(logDir.directory().directory(name));
    } catch (IOException e) {
      return false; // the id may be intact; opening the log reports the error
    }
  }

  private static void setAsideUnidentified(
      MetadataImage image, LogDirectory logDir, String name, @Nullable AssignedLog expected) {
    String path = logDir.directory().path() + "/" + name;
    try {
      LOG.warn(
          "{} has no topic id after a power loss; it was renamed to {}, and stays until you delete it",
          path,
          logDir.setAside(name));
      if (expected != null && expected.directoryId().equals(logDir.directoryId())) {
        replace(image, logDir, expected.id());
      }
      logDir.directory().sync();
    } catch (IOException e) {
      LOG.error("{} has no topic id after a power loss, and cannot be renamed", path, e);
    }
  }

  /** An earlier startup may have ended between the rename and {@link #replace}. */
  private void resumeReplacement(MetadataImage image, AssignedLog log) {
    LogId id = log.id();
    LogDirectory logDir = logDirs.withId(log.directoryId());
    if (logDir != null
        && logDir.hasUnidentifiedStray(id)
        && !logDir.hasFutureLog(id)
        && logDirs.all().stream()
            .noneMatch(one ->
                one.isCheckpointed(id) || (one.holds(id) && one.topicIdIn(id.dirName()) != null))) {
      replace(image, logDir, id);
    }
  }

  /**
   * Creates an empty replica that is not elected, because a disk fault may have destroyed a synced
   * topic id.
   */
  private static void replace(MetadataImage image, LogDirectory logDir, LogId id) {
    try {
      Directory empty = logDir.directory().directory(id.dirName());
      empty.create();
      logDir.added(id);
      ManifestFile.expectEnd(empty, ReplicaManifest.UNKNOWN_END);
    } catch (IOException e) {
      LOG.error("Cannot create an empty replica of {} in {}", id, logDir.directory().path(), e);
      if (image.topics().getPartition(id.topicId(), id.partition()).replicas.length > 1) {
        logDir.onNotReplaced(id);
      }
    }
  }

  /**
   * Whether a directory has a known topic's id under another name, such as {@code
   * orders-0-20240101}.
   */
  private static boolean isManualCopy(MetadataImage image, LogId found) {
    TopicImage topic = image.topics().getTopic(found.topicId());
    return topic != null && !topic.name().equals(found.topic());
  }

  private static LogId idOf(String dirName, Uuid topicId) {
    int dash = dirName.lastIndexOf('-');
    return new LogId(
        dirName.substring(0, dash), Integer.parseInt(dirName.substring(dash + 1)), topicId);
  }

  private static String owner(
      MetadataImage image, @Nullable Uuid found, @Nullable AssignedLog expected) {
    if (found == null || image.topics().getTopic(found) == null) {
      return "an unknown topic";
    }
    return expected == null
        ? "a partition that was moved to other brokers while this one was down"
        : "a partition of another log directory";
  }
}
