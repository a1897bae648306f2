package dev.tidemark.cli.backup.store;

import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.server.fs.FileDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Adds batches to the copy of a partition. It only ever appends to files, so no failure harms an
 * earlier generation. Every few seconds it notes how far it is, for the run after an interruption.
 */
public final class ChunkWriter implements AutoCloseable {
  static final String PROGRESS_FILE = "progress.json.gz";

  private static final long FULL_BYTES = 64 << 20;
  private static final long SYNC_INTERVAL_NS = 2_000_000_000;

  private final Path directory;
  private final long logStartOffset;
  private final List<Chunk> chunks;
  private @Nullable OpenChunk open;

  private record OpenChunk(FileChannel file, Chunk prefix, Chunk.Builder sum, long sinceNs) {}

  /** Continues after the {@code earlier} chunks. */
  public ChunkWriter(Path directory, List<Chunk> earlier, long logStartOffset) {
    this.directory = directory;
    this.chunks = new ArrayList<>(earlier);
    this.logStartOffset = logStartOffset;
  }

  /** The chunks that an unfinished backup has reached; empty if there are none. */
  public static List<Chunk> progress(Path directory) throws IOException {
    try {
      return List.of(JsonFiles.read(directory.resolve(PROGRESS_FILE), Chunk[].class));
    } catch (DamagedFileException e) {
      return List.of(); // the file is not synced, since losing it only repeats work
    }
  }

  /** Appends one or more batches. */
  public void append(List<ByteBuffer> batches) throws IOException {
    if (open == null) {
      open = open(new BatchHeader().wrap(batches.get(0), 0).baseOffset());
    }
    batches.forEach(open.sum::add);
    ByteBuffer[] all = batches.toArray(ByteBuffer[]::new);
    while (all[all.length - 1].hasRemaining()) {
      open.file.write(all);
    }
    if (open.sum.bytes() >= FULL_BYTES || System.nanoTime() - open.sinceNs >= SYNC_INTERVAL_NS) {
      sync();
    }
  }

  private OpenChunk open(long offset) throws IOException {
    PrivateFiles.createDirectories(directory);
    Chunk prefix =
        !chunks.isEmpty() && canGrow(chunks.get(chunks.size() - 1))
            ? chunks.remove(chunks.size() - 1)
            : Chunk.empty(offset + "-" + UUID.randomUUID() + ".log", offset);
    FileChannel file =
        PrivateFiles.open(directory.resolve(prefix.file()), StandardOpenOption.APPEND);
    return new OpenChunk(file, prefix, new Chunk.Builder(prefix), System.nanoTime());
  }

  /** A file with expired records stops growing, so that it can be deleted one day. */
  private boolean canGrow(Chunk chunk) throws IOException {
    return chunk.bytes() < FULL_BYTES
        && chunk.startOffset() >= logStartOffset
        && Files.size(directory.resolve(chunk.file())) == chunk.bytes();
  }

  private void sync() throws IOException {
    if (open == null) {
      return;
    }
    Chunk prefix = open.prefix;
    Chunk chunk = open.sum.build();
    open.file.force(true);
    close();
    if (prefix.bytes() == 0) {
      new FileDirectory(directory).sync();
    }
    ChunkReader.verify(directory, prefix, chunk);
    chunks.add(chunk);
    JsonFiles.write(directory.resolve(PROGRESS_FILE), chunks, false);
  }

  /** All chunks so far. The last may not be stored yet. This does no I/O. */
  public List<Chunk> chunks() {
    List<Chunk> all = new ArrayList<>(chunks);
    if (open != null) {
      all.add(open.sum.build());
    }
    return all;
  }

  /**
   * Closes the open file until the next append, so that a run can keep a writer for each partition.
   *
   * @param isUrgent whether other partitions wait to be copied up to a cut
   */
  public void pause(boolean isUrgent) throws IOException {
    sync();
  }

  /** Returns all chunks, once what was appended is synced and has been read back. */
  public List<Chunk> finish() throws IOException {
    sync();
    return List.copyOf(chunks);
  }

  /** Leaves chunks out of this copy. Their files stay for earlier generations. */
  public void drop(Predicate<Chunk> isOutdated) throws IOException {
    sync();
    chunks.removeIf(isOutdated);
  }

  @Override
  public void close() throws IOException {
    if (open != null) {
      open.file.close();
      open = null;
    }
  }
}
