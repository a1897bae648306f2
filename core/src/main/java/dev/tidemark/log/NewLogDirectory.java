package dev.tidemark.log;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The partition directory of a new log. It is created lazily, so that the log can serve requests
 * before the directory exists. Normally a background thread calls {@link #create}. A write that
 * arrives earlier creates the directory on the shard, or waits for the thread that is creating it.
 * Thread-safe.
 */
public final class NewLogDirectory implements Directory {
  private static final String FIRST_SEGMENT = FileNames.of(0, FileNames.LOG);

  private final LogId id;
  private final Directory dir;

  /** Null once the directory exists. */
  private volatile @Nullable Precondition precondition;

  /** Runs before the directory is created, and throws to prevent that. */
  public interface Precondition {
    void check() throws IOException;
  }

  public NewLogDirectory(LogId id, Directory dir, Precondition precondition) {
    this.id = id;
    this.dir = dir;
    this.precondition = precondition;
  }

  boolean isCreated() {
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

  private Directory created() throws IOException {
    if (!isCreated()) {
      create();
    }
    return dir;
  }

  @Override
  public String path() {
    return dir.path();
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

  @Override
  public Directory directory(String name) {
    return dir.directory(name);
  }

  @Override
  public List<String> list() throws IOException {
    return created().list();
  }

  @Override
  public LogFile open(String name, OpenMode mode) throws IOException {
    return created().open(name, mode);
  }

  @Override
  public long size(String name) throws IOException {
    return created().size(name);
  }

  @Override
  public long lastModifiedMs(String name) throws IOException {
    return created().lastModifiedMs(name);
  }

  @Override
  public String fileIdentity(String name) throws IOException {
    return created().fileIdentity(name);
  }

  @Override
  public byte[] readAll(String name) throws IOException {
    return created().readAll(name);
  }

  @Override
  public void writeAtomically(String name, byte[] content) throws IOException {
    created().writeAtomically(name, content);
  }

  @Override
  public void rename(String from, String to) throws IOException {
    created().rename(from, to);
  }

  @Override
  public void delete(String name) throws IOException {
    created().delete(name);
  }

  @Override
  public void syncFile(String name) throws IOException {
    created().syncFile(name);
  }

  @Override
  public void sync() throws IOException {
    created().sync();
  }

  @Override
  public long totalBytes() throws IOException {
    return created().totalBytes();
  }

  @Override
  public boolean syncAll() throws IOException {
    return created().syncAll();
  }

  @Override
  public long usableBytes() throws IOException {
    return created().usableBytes();
  }
}
