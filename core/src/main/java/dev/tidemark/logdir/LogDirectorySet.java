package dev.tidemark.logdir;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogId;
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

  private final List<LogDirectory> logDirs;

  private final boolean isAnyMissing;

  /**
   * {@code isAnyMissing} is true if a configured log directory failed at startup and is not in the
   * list.
   */
  public LogDirectorySet(List<LogDirectory> logDirs, boolean isAnyMissing) {
    this.logDirs = List.copyOf(logDirs);
    this.isAnyMissing = isAnyMissing;
  }

  /**
   * Whether a configured log directory failed at startup. If so, an unknown directory id may belong
   * to that directory.
   */
  public boolean isAnyMissing() {
    return isAnyMissing;
  }

  /** Whether an operator has formatted a new log directory since the last startup. */
  public boolean isAnyNew() {
    return logDirs.stream().anyMatch(LogDirectory::isNew);
  }

  public List<LogDirectory> all() {
    return logDirs;
  }

  public LogDirectory get(int index) {
    return logDirs.get(index);
  }

  /** The log directory that has the partition, or null. */
  public @Nullable LogDirectory logDirOf(LogId id) {
    for (LogDirectory logDir : logDirs) {
      if (logDir.holds(id)) {
        return logDir;
      }
    }
    return null;
  }

  /** The log directory that contains the log's files. */
  public LogDirectory containing(PartitionLog log) {
    String path = log.dir().path();
    for (LogDirectory logDir : logDirs) {
      if (path.equals(logDir.directory().directory(log.id().dirName()).path())) {
        return logDir;
      }
    }
    throw new IllegalArgumentException(path + " is in no log directory");
  }

  @Nullable LogDirectory withId(Uuid directoryId) {
    for (LogDirectory logDir : logDirs) {
      if (logDir.directoryId().equals(directoryId)) {
        return logDir;
      }
    }
    return null;
  }

  /**
   * Returns the log directory in which a partition is, or must be created: the one that the cluster
   * metadata names. A partition that an operator has moved by hand is served where it is found. A
   * partition whose log directory is missing is never created in another.
   *
   * @throws IOException if the log directory is missing; the message gives the remedy
   */
  public LogDirectory locate(LogId id, Uuid directoryId) throws IOException {
    LogDirectory assigned = withId(directoryId);
    if (assigned != null && assigned.holds(id)) {
      return assigned;
    }
    for (LogDirectory logDir : logDirs) {
      if (logDir.holds(id) && isOwnDirectory(logDir, id, assigned)) {
        LOG.warn(
            "{} is in {}, not in its assigned log directory with directory.id {}; it is served from there",
            id,
            logDir.directory().path(),
            directoryId);
        return logDir;
      }
    }
    if (assigned != null && assigned.hasFutureLog(id)) {
      throw new MissingLogDirectoryException(
          "it was being moved to %s when the broker last ran, and its source log directory is missing"
              .formatted(assigned.directory().path()));
    }
    return locateNew(directoryId);
  }

  /**
   * Returns the log directory for a replica that starts empty. A future log there is left from an
   * earlier replica, and says nothing about this one.
   *
   * @throws IOException if the log directory is missing
   */
  public LogDirectory locateNew(Uuid directoryId) throws IOException {
    LogDirectory assigned = withId(directoryId);
    if (DirectoryId.reserved(directoryId)) {
      return logDirs.stream().min(Comparator.comparingInt(LogDirectory::size)).orElseThrow();
    }
    if (assigned == null) {
      List<String> paths = new ArrayList<>();
      logDirs.forEach(logDir -> paths.add(logDir.directory().path()));
      throw new MissingLogDirectoryException(
          "its log directory has directory.id %s, which matches none of %s"
              .formatted(directoryId, paths));
    }
    return assigned;
  }

  /**
   * Whether the partition directory in {@code logDir} belongs to this partition. If its topic id
   * cannot be read, a checkpoint entry or the future log of an interrupted move is accepted as
   * proof.
   */
  private static boolean isOwnDirectory(
      LogDirectory logDir, LogId id, @Nullable LogDirectory assigned) {
    Uuid found = logDir.topicIdIn(id.dirName());
    return found != null
        ? found.equals(id.topicId())
        : logDir.isCheckpointed(id) || (assigned != null && assigned.hasFutureLog(id));
  }

  /** Whether the partition's assigned log directory has the future log of an interrupted move. */
  boolean hasFutureLog(LogId id, Uuid directoryId) {
    LogDirectory assigned = withId(directoryId);
    return assigned != null && assigned.hasFutureLog(id);
  }

  /** Whether the partition is in {@code logDir} and also in its assigned log directory. */
  boolean isDuplicate(LogDirectory logDir, LogId id, Uuid directoryId) {
    LogDirectory assigned = withId(directoryId);
    return assigned != null && !assigned.equals(logDir) && assigned.holds(id) && logDir.holds(id);
  }
}
