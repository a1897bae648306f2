package dev.tidemark.logdir;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import dev.tidemark.env.Shortage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.apache.kafka.common.Uuid;

/**
 * Checks that a log directory still has its identity, accepts writes and has free space. This
 * distinguishes a failed log directory from a single failed partition. Blocks.
 */
public final class LogDirProbe {
  /** With less free space a directory counts as full, since the next append may not fit. */
  static final long MIN_FREE_BYTES = 2 << 20;

  private static final String FILE = ".tidemark-probe";
  private static final int BYTES = 4096;

  private LogDirProbe() {}

  /** The log directory is healthy, but is short of disk space or file descriptors. */
  public static final class LogDirFullException extends IOException {
    private static final long serialVersionUID = 1L;

    LogDirFullException(String message) {
      super(message);
    }
  }

  /**
   * Writes, syncs and deletes a small file. Throws the I/O error, or {@link LogDirFullException}.
   */
  public static void run(Directory dir, Uuid directoryId) throws IOException {
    try {
      requireIdentity(dir, directoryId);
      requireFreeSpace(dir);
      try (LogFile file = dir.open(FILE, OpenMode.READ_WRITE)) {
        file.write(ByteBuffer.allocate(BYTES), 0);
        file.sync();
      }
      dir.delete(FILE);
    } catch (IOException e) {
      throw isShortage(e) ? new LogDirFullException(String.valueOf(e.getMessage())) : e;
    }
  }

  private static boolean isShortage(IOException failure) {
    return Arrays.stream(Shortage.values()).anyMatch(one -> one.matches(failure.getMessage()));
  }

  /**
   * Throws unless the directory still has its directory id. An unmounted disk leaves a mount point
   * that is writable, but is not the log directory.
   */
  private static void requireIdentity(Directory dir, Uuid directoryId) throws IOException {
    try {
      boolean same =
          LogDirIdentity.read(dir)
              .map(identity -> identity.directoryId().equals(directoryId))
              .orElse(false);
      if (!same) {
        throw new IOException(
            "%s is no longer the log directory with directory.id %s: its disk was unmounted or replaced"
                .formatted(dir.path(), directoryId));
      }
    } catch (LogDirRejectedException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /** Throws {@link LogDirFullException} if the directory's volume is full. */
  public static void requireFreeSpace(Directory dir) throws IOException {
    long usableBytes = dir.usableBytes();
    if (usableBytes < MIN_FREE_BYTES) {
      throw new LogDirFullException(
          "%s has %d bytes of free space; free at least %d on its volume"
              .formatted(dir.path(), usableBytes, MIN_FREE_BYTES));
    }
  }
}
