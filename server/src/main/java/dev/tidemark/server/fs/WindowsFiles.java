package dev.tidemark.server.fs;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * File handling for Windows, where the testkit has to run. Windows cannot open a directory, and
 * cannot rename one while a file below it is open. A file that is deleted or replaced while open
 * also keeps its name occupied. {@link OpenFiles} therefore pins a file only for one call, and
 * closes descriptors before a rename. A file that is deleted or replaced while in use gets a
 * temporary name until it is closed.
 */
public final class WindowsFiles {
  private static final String SET_ASIDE = "tidemark-deleted.";
  private static final int MAX_ATTEMPTS = 50;
  private static final long BACKOFF_NS = TimeUnit.MILLISECONDS.toNanos(10);

  private WindowsFiles() {}

  public static boolean isOnWindows(Path path) {
    return !FileAccess.isPosix(path);
  }

  /**
   * The temporary name of a file that is still in use, outside any directory that may be deleted.
   */
  static Path setAsideName(Path root, OpenFile file) {
    return root.resolve(SET_ASIDE + file.id());
  }

  static boolean isSetAside(Path file) {
    return String.valueOf(file.getFileName()).startsWith(SET_ASIDE);
  }

  /** Deletes a file or an empty directory if it exists; on Windows, once it is unused. */
  public static void delete(Path path) throws IOException {
    var _ = whenUnused(path, () -> Files.deleteIfExists(path));
  }

  /** Renames a file atomically over {@code target}; on Windows, once both are unused. */
  public static void replace(Path source, Path target) throws IOException {
    var _ = whenUnused(source, () -> Files.move(source, target, StandardCopyOption.ATOMIC_MOVE));
  }

  /**
   * Runs a rename or a deletion. On Windows it retries a failed call, because another thread or a
   * virus scanner may have a file open for a moment.
   */
  static <T> T whenUnused(Path path, OpenFiles.Call<T> call) throws IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        return call.run();
      } catch (FileSystemException e) {
        if (attempt == MAX_ATTEMPTS || !isOnWindows(path) || !mayBeInUse(e)) {
          throw e;
        }
        LockSupport.parkNanos(BACKOFF_NS);
      }
    }
  }

  /**
   * The JDK has no class for a sharing violation, and its message is in the system's language. So
   * every failure without a class of its own counts as one.
   */
  private static boolean mayBeInUse(FileSystemException failure) {
    return failure instanceof AccessDeniedException
        || failure instanceof DirectoryNotEmptyException
        || failure.getClass() == FileSystemException.class;
  }
}
