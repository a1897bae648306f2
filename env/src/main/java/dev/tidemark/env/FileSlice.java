package dev.tidemark.env;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A byte range of a file that is to be sent to a peer. It may be passed to any thread. Its last
 * owner must release it, exactly once.
 */
public interface FileSlice {
  /** The length in bytes. */
  int length();

  /**
   * Reads into {@code target}, starting at {@code offset} within this slice, like {@link
   * LogFile#read}.
   */
  int read(ByteBuffer target, int offset) throws IOException;

  /** Brings the bytes into the page cache (see {@link LogFile#isResident}). Blocks. */
  default void load() throws IOException {}

  /** Releases the slice, which must not be used afterwards. */
  void release();
}
