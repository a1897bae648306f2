package dev.tidemark.logdir;

import dev.tidemark.log.LogId;
import dev.tidemark.log.PartitionLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The log directories that were available at startup, in the order of {@code log.dirs}. */
public final class LogDirectorySet {
  private static final Logger LOG = LoggerFactory.getLogger(LogDirectorySet.class);

  private final List<LogDirectory> folders;

  private final boolean isAnyLeftOut;

  /** {@code isAnyMissing} is true if a configured log directory failed at startup and is not in the list. */
  public LogDirectorySet(List<LogDirectory> folders, boolean isAnyLeftOut) {
    this.folders = List.copyOf(folders);
    this.isAnyLeftOut = isAnyLeftOut;
  }

  /** While true, an unknown directory id may be that of the failed directory. */
  public boolean isAnyLeftOut() {
    return isAnyLeftOut;
  }

  /** Whether an operator has formatted a new log directory since the last startup. */
  public boolean isAnyNew() {
    return folders.stream().anyMatch(LogDirectory::isNew);
  }

  public List<LogDirectory> all() {
    return folders;
  }

  public LogDirectory get(int index) {
    return folders.get(index);
  }

  /** The log directory that has the partition, or null. */
  public @Nullable LogDirectory holding(LogId id) {
    for (LogDirectory folder : folders) {
      if (folder.holds(id)) {
        return folder;
      }
    }
    return null;
  }

  /** The log directory that contains the log's files. */
  public LogDirectory containing(PartitionLog log) {
    String path = log.folder().path();
    for (LogDirectory folder : folders) {
      if (path.equals(folder.directory().directory(log.id().folderName()).path())) {
        return folder;
      }
    }
    throw new IllegalArgumentException(path + " is in no log directory");
  }

  private @Nullable LogDirectory withId(Uuid directoryId) {
    for (LogDirectory folder : folders) {
      if (folder.directoryId().equals(directoryId)) {
        return folder;
      }
    }
    return null;
  }

  /**
 * Returns the log directory in which a partition is, or must be created: the one that the cluster metadata names. A partition that an operator has moved by hand is served where it is found. A partition whose log directory is missing is never created in another.
 *
 * @throws IOException if the log directory is missing; the message gives the remedy
 */
  public LogDirectory locate(LogId id, Uuid directoryId) throws IOException {
    LogDirectory assigned = withId(directoryId);
    if (assigned != null && assigned.holds(id)) {
      return assigned;
    }
    for (LogDirectory folder : folders) {
      if (folder.holds(id) && isOwnDirectory(folder, id, assigned)) {
        LOG.warn(
            "{} is in {}, not in its assigned log directory with directory.id {}; it is served from there",
            id,
            folder.directory().path(),
            directoryId);
        return folder;
      }
    }
    if (DirectoryId.reserved(directoryId)) {
      return folders.stream().min(Comparator.comparingInt(LogDirectory::size)).orElseThrow();
    }
    if (assigned == null) {
      List<String> paths = new ArrayList<>();
      folders.forEach(folder -> paths.add(folder.directory().path()));
      throw new MissingLogDirectoryException(
          "its log directory has directory.id %s, which matches none of %s"
              .formatted(directoryId, paths));
    }
    if (assigned.hasCopyOf(id)) {
      throw new MissingLogDirectoryException(
          "it was being moved to %s when the broker last ran, and its source log directory is missing"
              .formatted(assigned.directory().path()));
    }
    return assigned;
  }

  /**
   * A topic id that cannot be read does not make a directory another topic's. The checkpoint or an
   * interrupted move can still show that it belongs to this partition.
   */
  private static boolean isOwnDirectory(
      LogDirectory folder, LogId id, @Nullable LogDirectory assigned) {
    Uuid found = folder.topicIdIn(id.folderName());
    return found != null
        ? found.equals(id.topicId())
        : folder.isKnownAs(id) || (assigned != null && assigned.hasCopyOf(id));
  }

  /** Whether the partition is in {@code logDir} and also in its assigned log directory. */
  boolean isCopy(LogDirectory folder, LogId id, Uuid directoryId) {
    LogDirectory assigned = withId(directoryId);
    return assigned != null && !assigned.equals(folder) && assigned.holds(id) && folder.holds(id);
  }
}
