package dev.tidemark.log.file;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.log.common.LogId;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The partition directory of a new log. It is created lazily, so that the log can serve requests
 * before the directory exists. Normally a background thread calls {@link #create}. A write that
 * arrives earlier creates the directory on the shard, or waits for the thread that is creating it.
 * Thread-safe.
 */
public final class NewLogDirectory extends ForwardingDirectory {
  private static final String FIRST_SEGMENT = FileNames.of(0, FileNames.LOG);

  private final LogId id;

  /** Null once the directory exists. */
  private volatile @Nullable Precondition precondition;

  /** Runs before the directory is created, and throws to prevent that. */
  public interface Precondition {
    void check() throws IOException;
  }

  public NewLogDirectory(LogId id, Directory dir, Precondition precondition) {
    super(dir);
    this.id = id;
    this.precondition = precondition;
  }

  public boolean isCreated() {
    return precondition == null;
  }

  /** Creates the directory and its first files without syncing them. Idempotent. */
  @Override
  public synchronized void create() throws IOException {
    Precondition pending = precondition;
    if (pending == null) {
      return;
    }
    pending.check();
    dir.create();
    if (!dir.list().isEmpty()) {
      throw new IOException(dir.path() + " exists and is not empty");
    }
    new UnsyncedFiles(dir).create(FileNames.METADATA, PartitionFiles.metadataOf(id));
    dir.open(FIRST_SEGMENT, OpenMode.READ_WRITE).close();
    precondition = null;
  }

  @Override
  protected Directory ready() throws IOException {
    if (!isCreated()) {
      create();
    }
    return dir;
  }

  /**
   * Reports the initial files as existing even before they are created. Otherwise a truncation
   * would not delete the first segment's file.
   */
  @Override
  public boolean exists(String name) throws IOException {
    return isCreated()
        ? dir.exists(name)
        : name.equals(FIRST_SEGMENT) || name.equals(FileNames.METADATA);
  }

  @Override
  public boolean isDirectory(String name) throws IOException {
    return isCreated() && dir.isDirectory(name);
  }
}
