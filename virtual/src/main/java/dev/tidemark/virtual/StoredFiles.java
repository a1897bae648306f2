package dev.tidemark.virtual;

import java.nio.ByteBuffer;
import java.util.NavigableSet;

/**
 * A checker's view of a directory. Reading it triggers no fault, takes no time and is not traced.
 */
public final class StoredFiles {
  private final DirectoryInode dir;

  /** Treats a directory that does not exist as empty. */
  StoredFiles(DirectoryInode root, String path) {
    DirectoryInode found = root;
    for (String name : path.split("/", -1)) {
      found = found == null || name.isEmpty() ? found : found.directoryIfAny(name);
    }
    this.dir = found == null ? new DirectoryInode() : found;
  }

  /** The names of the directory's entries, as a view that is valid until the next event. */
  public NavigableSet<String> names() {
    return dir.nameSet();
  }

  /** Whether the entry exists, and did at the directory's last sync. */
  public boolean isNameDurable(String name) {
    return dir.has(name) && dir.hasSynced(name);
  }

  /** A copy of up to {@code length} bytes; empty if there is no such file. */
  public ByteBuffer read(String name, int position, int length) {
    Inode file = dir.fileIfAny(name);
    if (file == null || position >= file.size()) {
      return ByteBuffer.allocate(0);
    }
    ByteBuffer bytes = ByteBuffer.allocate(Math.min(length, file.size() - position));
    int _ = file.read(bytes, position);
    return bytes.flip();
  }
}
