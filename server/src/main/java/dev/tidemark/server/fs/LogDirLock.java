package dev.tidemark.server.fs;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * An exclusive lock on a log directory. It uses Kafka's lock file, so it excludes Kafka brokers as
 * well as other Tidemark processes. The operating system releases it when the process exits.
 */
public final class LogDirLock implements AutoCloseable {
  public static final String FILE_NAME = ".lock";

  private final FileChannel channel;
  private final FileLock lock;

  /** Thrown if another process, or another broker in this process, holds the lock. */
  public static final class LockedException extends IOException {
    private static final long serialVersionUID = 1L;

    private LockedException(Path logDir) {
      super(
          "log directory "
              + logDir
              + " is used by another process; stop that one or choose another directory");
    }
  }

  private LogDirLock(FileChannel channel, FileLock lock) {
    this.channel = channel;
    this.lock = lock;
  }

  /**
   * Acquires the lock.
   *
   * @throws IOException if another process holds it, or the lock file cannot be written
   */
  public static LogDirLock acquire(Path logDir) throws IOException {
    Path file = logDir.resolve(FILE_NAME);
    FileChannel channel;
    try {
      channel = FileAccess.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    } catch (IOException e) {
      throw FileOperationException.of("write to the log directory", logDir, e);
    }
    FileLock lock = null;
    try {
      lock = channel.tryLock();
    } catch (OverlappingFileLockException e) {
      lock = null; // held by another broker in this process
    } finally {
      if (lock == null) {
        channel.close();
      }
    }
    if (lock == null) {
      throw new LockedException(logDir);
    }
    return new LogDirLock(channel, lock);
  }

  @Override
  public void close() throws IOException {
    lock.release();
    channel.close();
  }
}
