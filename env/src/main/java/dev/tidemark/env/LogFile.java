package dev.tidemark.env;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * An open file. Written bytes are visible to reads immediately and survive a process crash; they
 * survive a power loss only after {@link #sync()}. A failed write may have written some bytes. Only
 * one shard may use the file at a time, but {@link #sync()} and slices may be used on any thread.
 */
public interface LogFile extends AutoCloseable {
  /** The path, for messages. */
  String path();

  /** Length in bytes. */
  long size() throws IOException;

  /**
   * Writes the remaining bytes of {@code source} at {@code position}, extending the file as needed.
   */
  void write(ByteBuffer source, long position) throws IOException;

  /**
   * Reads from {@code position} until {@code target} is full or the file ends. Returns the number
   * of bytes read, which is 0 at or beyond the end.
   */
  int read(ByteBuffer target, long position) throws IOException;

  /**
   * Whether the range can probably be read without waiting for the disk. This is a cheap estimate:
   * true for bytes that were recently written or {@linkplain FileSlice#load loaded}.
   */
  default boolean isResident(long position, int length) {
    return true;
  }

  /** Truncates the file to {@code size} bytes. Does nothing if it is not longer than that. */
  void truncate(long size) throws IOException;

  /** Makes content and length survive a power loss. Blocks. */
  void sync() throws IOException;

  /**
   * Returns a range of this file for sending to a peer. The slice stays readable until it is
   * released, even if the file is closed or deleted.
   */
  FileSlice slice(long position, int length) throws IOException;

  /** Closes the file. Does nothing if it is already closed. */
  @Override
  void close() throws IOException;
}
