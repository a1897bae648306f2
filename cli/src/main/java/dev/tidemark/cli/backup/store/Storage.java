package dev.tidemark.cli.backup.store;

import dev.tidemark.env.ObjectStore.Entry;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The directory or bucket that holds a backup's files. A key is a file's relative path, with
 * slashes. A partition is named by the key of its directory.
 */
interface Storage extends Closeable {
  /** The path or URL of a key, for messages. */
  String nameOf(String key);

  /** Reads at least the first {@code bytes}, if the file has them. Null if it is missing. */
  @Nullable InputStream read(String key, long bytes) throws IOException;

  /** The size of a file of batches, or -1 if it is missing or is known to be damaged. */
  long sizeOf(String key) throws IOException;

  /** The files of the generations, in any order. */
  List<Entry> generations() throws IOException;

  /** The chunks that an unfinished backup has reached; empty if there are none. */
  List<Chunk> progress(String partition) throws IOException;

  ChunkWriter writer(String partition, List<Chunk> earlier, long logStartOffset);

  /** Adds the generation, durably. Its chunks must be finished. */
  void commit(Generation generation, byte[] document) throws IOException;

  /** Replaces a file whose loss does no harm. */
  void cache(String key, byte[] document) throws IOException;

  /** Whether unused files may be deleted before this run has added its generation. */
  boolean canSweepEarly();

  /** Returns null while a restore or another reader is at work. */
  @Nullable Pruner tryPruning() throws IOException;

  /** The right to delete. */
  interface Pruner extends Closeable {
    /** Deletes a generation, durably. */
    void delete(int number) throws IOException;

    /**
     * Deletes the files of batches whose names are not used.
     *
     * @param keepsProgress whether what an unfinished backup has copied stays
     */
    void sweep(Predicate<String> isUsed, boolean keepsProgress) throws IOException;
  }
}
