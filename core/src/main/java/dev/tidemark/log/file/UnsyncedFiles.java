package dev.tidemark.log.file;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Replaces small files without waiting for the disk: writes a temporary file, renames it, and syncs
 * it with the next flush. A power loss may leave the old file, the new one or a torn one; recovery
 * detects a torn file and works without it. Files are tracked by name, so that a log holds none
 * open while it waits for its flush.
 */
public final class UnsyncedFiles {
  private final Directory dir;
  private List<String> written = List.of();
  private boolean namesChanged;

  public UnsyncedFiles(Directory dir) {
    this.dir = dir;
  }

  public void replace(String name, byte[] content) throws IOException {
    String temporary = name + FileNames.TEMPORARY;
    write(temporary, content);
    dir.rename(temporary, name);
    markWritten(name);
    namesChanged = true;
  }

  /**
   * Writes a file of a new, empty log. It becomes durable with the first record. If all files of a
   * new log are lost, the log is created again.
   */
  void create(String name, byte[] content) throws IOException {
    write(name, content);
    markWritten(name);
  }

  private void write(String name, byte[] content) throws IOException {
    try (LogFile file = dir.open(name, OpenMode.READ_WRITE)) {
      file.truncate(0);
      file.write(ByteBuffer.wrap(content), 0);
    }
  }

  /** Schedules an existing file for the next flush. */
  public void markWritten(String name) {
    if (!written.contains(name)) {
      if (written.isEmpty()) {
        written = new ArrayList<>(1);
      }
      written.add(name);
    }
  }

  public void markNamesChanged() {
    namesChanged = true;
  }

  /** Returns whether the directory needs a sync, and clears that flag. */
  public boolean takeNamesChanged() {
    boolean was = namesChanged;
    namesChanged = false;
    return was;
  }

  public boolean isEmpty() {
    return written.isEmpty() && !namesChanged;
  }

  public boolean hasChangedNames() {
    return namesChanged;
  }

  public void clear() {
    written = List.of();
    namesChanged = false;
  }

  /** Returns and clears the names of the files to sync. Some may be deleted before the sync. */
  public List<String> take() {
    List<String> names = written;
    written = List.of();
    return names;
  }
}
