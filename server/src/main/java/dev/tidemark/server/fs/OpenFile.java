package dev.tidemark.server.fs;

import dev.tidemark.env.Directory;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file that stays usable until the {@code LogFile} that opened it and all its slices have
 * released it. It needs a descriptor only while it is pinned. At other times the {@link
 * DescriptorPool} may close the descriptor, and the next use reopens the file. Thread-safe.
 */
public final class OpenFile {
  private static final Logger LOG = LoggerFactory.getLogger(OpenFile.class);
  private static final AtomicLong IDS = new AtomicLong();

  private final long id = IDS.incrementAndGet();
  private final OpenFiles files;
  private final Set<StandardOpenOption> options = EnumSet.of(StandardOpenOption.READ);
  private final AtomicInteger users = new AtomicInteger(1);
  private final ReentrantLock lock = new ReentrantLock();
  private final ResidentRanges resident = new ResidentRanges();
  private volatile Truncation nextTruncation = new Truncation();
  private volatile Path path;
  private @Nullable FileChannel channel;
  private @Nullable Object inode;
  private @Nullable Condition unpinned;
  private int pins;
  private boolean recentlyUsed;
  private boolean closed;

  private OpenFile(Path path, OpenFiles files) {
    this.path = path;
    this.files = files;
  }

  static OpenFile open(Path path, Directory.OpenMode mode, OpenFiles files) throws IOException {
    OpenFile file = new OpenFile(path, files);
    if (mode == Directory.OpenMode.READ_WRITE) {
      file.options.addAll(List.of(StandardOpenOption.WRITE, StandardOpenOption.CREATE));
    }
    file.pin();
    file.options.remove(StandardOpenOption.CREATE);
    files.add(file);
    // A node cannot survive a failure to reopen the metadata log, so its files stay pinned.
    if (!OpenFiles.isMetadata(path) || WindowsFiles.isOnWindows(path)) {
      file.unpin();
    }
    return file;
  }

  long id() {
    return id;
  }

  public Path path() {
    return path;
  }

  public OpenFiles files() {
    return files;
  }

  ResidentRanges resident() {
    return resident;
  }

  /**
   * A link in the chain of a file's truncations. Only slices reference past links, so the others
   * can be garbage collected.
   */
  static final class Truncation {
    private long size;
    private volatile @Nullable Truncation next;

    /** Whether this truncation has happened, and it or a later one went below {@code end}. */
    boolean reachedBelow(long end) {
      Truncation truncation = this;
      for (Truncation later = next; later != null; truncation = later, later = truncation.next) {
        if (truncation.size < end) {
          return true;
        }
      }
      return false;
    }
  }

  /**
   * The link that the next truncation will fill in. A slice keeps it to detect later truncations.
   */
  Truncation nextTruncation() {
    return nextTruncation;
  }

  /** Called before the file is truncated, so that a reader of the changed bytes can detect it. */
  void beforeTruncation(long size) {
    Truncation truncation = nextTruncation;
    Truncation next = new Truncation();
    truncation.size = size;
    truncation.next = next;
    nextTruncation = next;
  }

  /** The lock to hold during a rename, which keeps the file from being reopened meanwhile. */
  Lock lock() {
    return lock;
  }

  /** An operation on the channel. */
  @FunctionalInterface
  public interface Operation {
    long on(FileChannel channel) throws IOException;
  }

  /** Runs an operation with the file pinned; {@code action} names it in a failure's message. */
  public long use(String action, Operation operation) throws IOException {
    try {
      FileChannel pinned = pin();
      try {
        return operation.on(pinned);
      } finally {
        unpin();
      }
    } catch (IOException e) {
      throw FileOperationException.of(action, path, e);
    }
  }

  /** Returns a channel that stays open until {@link #unpin}. */
  public FileChannel pin() throws IOException {
    lock.lock();
    try {
      if (closed) {
        throw new ClosedChannelException();
      }
      FileChannel pinned = channel == null ? openChannel() : channel;
      pins++;
      recentlyUsed = true;
      return pinned;
    } finally {
      lock.unlock();
    }
  }

  public void unpin() {
    lock.lock();
    try {
      pins--;
      if (pins == 0 && unpinned != null) {
        unpinned.signalAll();
      }
    } finally {
      lock.unlock();
    }
  }

  private FileChannel openChannel() throws IOException {
    if (inode != null && !inode.equals(readInode())) {
      throw new IOException("another program has replaced it");
    }
    files.descriptors().evictIfFull();
    FileChannel opened = files.retrying(path, () -> FileAccess.open(path, options));
    try {
      inode = readInode();
    } catch (IOException e) {
      opened.close();
      throw e;
    }
    channel = opened;
    files.descriptors().add(this);
    return opened;
  }

  private @Nullable Object readInode() throws IOException {
    return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
  }

  /** Closes the descriptor unless the file was used since the last call. Never waits. */
  boolean evictIfIdle() {
    if (!lock.tryLock()) {
      return false;
    }
    try {
      boolean idle = pins == 0 && !recentlyUsed;
      recentlyUsed = false;
      if (idle) {
        closeChannel();
      }
      return idle;
    } catch (IOException e) {
      closed = true; // writes may have been lost, so the file's log has to fail and recover
      LOG.error("Cannot close {}: {}", path, e.getMessage());
      return true;
    } finally {
      lock.unlock();
    }
  }

  /** Closes the descriptor once current operations finish; the caller holds the {@link #lock}. */
  void closeDescriptor() throws IOException {
    while (pins > 0) {
      if (unpinned == null) {
        unpinned = lock.newCondition();
      }
      unpinned.awaitUninterruptibly();
    }
    closeChannel();
  }

  /** Updates the path after a rename; the caller holds the {@link #lock}. */
  void movedTo(Path target) {
    if (!closed) {
      files.remove(this);
      path = target;
      files.add(this);
    }
  }

  void retain() {
    users.incrementAndGet();
  }

  /** Closes the channel when the last user releases the file. */
  void release() throws IOException {
    int remaining = users.decrementAndGet();
    if (remaining < 0) {
      throw new IllegalStateException(path + " was released more often than it was retained");
    }
    if (remaining == 0) {
      close();
    }
  }

  /** Closes the channel, even if the file is in use. */
  void close() throws IOException {
    lock.lock();
    try {
      closed = true;
      closeChannel();
    } catch (IOException e) {
      throw FileOperationException.of("close", path, e);
    } finally {
      files.remove(this);
      lock.unlock();
    }
    files.deleteIfAbandoned(path);
  }

  private void closeChannel() throws IOException {
    FileChannel open = channel;
    channel = null;
    files.descriptors().remove(this);
    if (open != null) {
      open.close();
    }
  }
}
