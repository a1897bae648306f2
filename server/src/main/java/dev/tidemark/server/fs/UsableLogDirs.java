package dev.tidemark.server.fs;

import dev.tidemark.env.Directory;
import dev.tidemark.logdir.LogDirIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens and locks the log directories that are usable at startup. */
public final class UsableLogDirs {
  private static final Logger LOG = LoggerFactory.getLogger(UsableLogDirs.class);

  private UsableLogDirs() {}

  /**
   * Creates missing log directories and locks all of them. A directory whose disk fails is logged
   * and skipped, unless it is the first directory, which holds the metadata log.
   *
   * @param files tracks the open files in these directories
   * @param locks receives the locks, even if this throws
   */
  public static List<Directory> open(List<String> paths, OpenFiles files, List<LogDirLock> locks)
      throws IOException {
    List<Directory> usable = new ArrayList<>();
    for (String path : paths) {
      Directory logDir = new FileDirectory(Path.of(path), files);
      try {
        logDir.create();
        locks.add(LogDirLock.acquire(Path.of(logDir.path())));
        LogDirIdentity.read(logDir);
        files.watchVolume(Path.of(logDir.path()));
        usable.add(logDir);
      } catch (FileOperationException e) {
        if (usable.isEmpty()) {
          throw e;
        }
        LOG.error(
            "Log directory {} failed: {}. Its partitions are offline; those of other log directories are still served. Repair or mount the disk and restart",
            logDir.path(),
            e.getMessage());
      }
    }
    return usable;
  }
}
