package dev.tidemark.env;

import java.io.IOException;
import java.util.List;

/**
 * A file system directory. Creating, renaming or deleting an entry is visible immediately, but
 * survives a power loss only after {@link #sync()}. Names are single path elements. Every failure
 * is an {@link IOException} whose message names the path.
 */
public interface Directory {
  /** The path, for messages. */
  String path();

  /** The names of all entries, sorted. */
  List<String> list() throws IOException;

  boolean exists(String name) throws IOException;

  boolean isDirectory(String name) throws IOException;

  /** The subdirectory {@code name}, which need not exist yet. */
  Directory directory(String name);

  /**
   * Creates this directory and any missing parents. Does nothing if it exists. The parents are
   * durable, and this directory after {@link #syncName}.
   */
  void create() throws IOException;

  /** Opens a file; see {@link OpenMode}. */
  LogFile open(String name, OpenMode mode) throws IOException;

  /** The length of a file in bytes. */
  long size(String name) throws IOException;

  /** A file's last modification time, in wall-clock milliseconds. */
  long lastModifiedMs(String name) throws IOException;

  /** Sets that time until the next write. A power loss may undo this. */
  void setLastModifiedMs(String name, long timeMs) throws IOException;

  /**
   * A value that stays the same for an unmodified file across reboots, and differs for a copy of
   * the file. Empty if the file system provides no such value.
   */
  default String fileIdentity(String name) throws IOException {
    return "";
  }

  /** Reads a small file completely. */
  byte[] readAll(String name) throws IOException;

  /**
   * Replaces a small file so that a power loss leaves either the old or the new content. It writes
   * a temporary file, syncs it, renames it and syncs this directory.
   */
  void writeAtomically(String name, byte[] content) throws IOException;

  /**
   * Renames a file or subdirectory within this directory, replacing any file that has the new name.
   */
  void rename(String from, String to) throws IOException;

  /** Deletes a file, or a subdirectory recursively. Does nothing if the entry does not exist. */
  void delete(String name) throws IOException;

  /** Syncs a file's content, like {@link LogFile#sync}. Does nothing if the file does not exist. */
  void syncFile(String name) throws IOException;

  /** Makes the creations, renames and deletions in this directory survive a power loss. */
  void sync() throws IOException;

  /** Makes this directory's own entry in its parent survive a power loss. */
  void syncName() throws IOException;

  /** The size of this directory's volume in bytes. */
  long totalBytes() throws IOException;

  /**
   * Syncs this directory, and these subdirectories with all that they contain, in one operation.
   * Returns false if that is unsupported, has failed, or would probably take longer than {@code
   * separateSyncs} syncs. The caller must then sync each file, which reports any failure. Blocks.
   */
  boolean syncAll(List<String> subdirectories, int separateSyncs);

  /** The bytes available to an unprivileged user on this directory's volume. */
  long usableBytes() throws IOException;

  /** How {@link #open} opens a file. */
  enum OpenMode {
    /** The file must exist, and is opened read-only. */
    READ,
    /** The file is created if it does not exist. */
    READ_WRITE
  }
}
