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

/** The data folders of a broker that were there at its start, in the order of {@code log.dirs}. */
public final class LogDirectorySet {
  private static final Logger LOG = LoggerFactory.getLogger(LogDirectorySet.class);

  private final List<LogDirectory> folders;

  private final boolean isAnyLeftOut;

  /** {@code isAnyLeftOut}: a configured log directory failed at the start and is not among them. */
  public LogDirectorySet(List<LogDirectory> folders, boolean isAnyLeftOut) {
    this.folders = List.copyOf(folders);
    this.isAnyLeftOut = isAnyLeftOut;
  }

  /** While true, an unknown directory id may be that of the failed directory. */
  public boolean isAnyLeftOut() {
    return isAnyLeftOut;
  }

  /** Whether an operator has formatted a new log directory for this start. */
  public boolean isAnyNew() {
    return folders.stream().anyMatch(LogDirectory::isNew);
  }

  public List<LogDirectory> all() {
    return folders;
  }

  public LogDirectory get(int index) {
    return folders.get(index);
  }

  /** Where a partition lies, null when it lies nowhere. */
  public @Nullable LogDirectory holding(LogId id) {
    for (LogDirectory folder : folders) {
      if (folder.holds(id)) {
        return folder;
      }
    }
    return null;
  }

  /** The one in which a log's files lie. */
  public LogDirectory containing(PartitionLog log) {
    String path = log.folder().path();
    for (LogDirectory folder : folders) {
      if (path.equals(folder.directory().directory(log.id().folderName()).path())) {
        return folder;
      }
    }
    throw new IllegalArgumentException(path + " lies in no data folder");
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
   * Where a partition lies, or is to be created: in the folder that cluster metadata names. One
   * that an operator moved by hand is served where it is found. A partition whose folder is not
   * here is never created in another.
   *
   * @throws IOException when its folder is not here; the message says what to do
   */
  public LogDirectory locate(LogId id, Uuid directoryId) throws IOException {
    LogDirectory assigned = withId(directoryId);
    if (assigned != null && assigned.holds(id)) {
      return assigned;
    }
    for (LogDirectory folder : folders) {
      if (folder.holds(id) && isOwnDirectory(folder, id, assigned)) {
        LOG.warn(
            "{} lies in {}, not in the folder with directory.id {} that it was assigned to; it is"
                + " served from there",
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
          "it lies in the folder with directory.id %s, which is none of %s"
              .formatted(directoryId, paths));
    }
    if (assigned.hasCopyOf(id)) {
      throw new MissingLogDirectoryException(
          "it was on its way to %s when the broker last ran, and the folder that holds it is not here"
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

  /** True when the partition's own folder has it as well. */
  boolean isCopy(LogDirectory folder, LogId id, Uuid directoryId) {
    LogDirectory assigned = withId(directoryId);
    return assigned != null && !assigned.equals(folder) && assigned.holds(id) && folder.holds(id);
  }
}
