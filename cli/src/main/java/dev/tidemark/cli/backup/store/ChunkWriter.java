package dev.tidemark.cli.backup.store;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Predicate;

/**
 * Adds batches to the copy of a partition. It changes no stored byte, so no failure harms an
 * earlier generation. From time to time it notes how far it is, for the run after an interruption.
 * One thread at a time may use it.
 */
public interface ChunkWriter extends AutoCloseable {
  /** Appends one or more batches, whose CRCs the caller has checked. */
  void append(List<ByteBuffer> batches) throws IOException;

  /**
   * All chunks so far. The last may not be stored yet. This does no I/O. Any other call may replace
   * the last chunks by one that has the same batches.
   */
  List<Chunk> chunks();

  /**
   * Releases the open file until the next append, so that a run can keep a writer for each
   * partition.
   *
   * @param isUrgent whether other partitions wait to be copied up to a cut, so nothing is stored
   */
  void pause(boolean isUrgent) throws IOException;

  /**
   * Stores and checks what was appended, and returns all chunks. An upload may go on until {@link
   * BackupDirectory#commit}, which waits for it and reports its failure.
   */
  List<Chunk> finish() throws IOException;

  /** Leaves chunks out of this copy. Their files stay for earlier generations. */
  void drop(Predicate<Chunk> isOutdated) throws IOException;

  /** Discards what is not stored. */
  @Override
  void close() throws IOException;
}
