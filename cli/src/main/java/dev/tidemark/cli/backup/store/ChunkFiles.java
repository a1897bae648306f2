package dev.tidemark.cli.backup.store;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** The files of one partition's copies. Its methods may be called from any thread. */
public final class ChunkFiles {
  private final Path directory;

  public ChunkFiles(Path directory) {
    this.directory = directory;
  }

  public ChunkReader read(Chunk chunk) throws IOException {
    return new ChunkReader(directory, chunk);
  }

  /** Reads the whole chunk. */
  public void verify(Chunk chunk) throws IOException {
    ChunkReader.verify(directory, chunk);
  }

  /** Checks only the file's size. */
  public void requirePresent(Chunk chunk) throws IOException {
    ChunkReader.requirePresent(directory, chunk);
  }

  /** The chunks that an unfinished backup has reached; empty if there are none. */
  public List<Chunk> progress() throws IOException {
    return ChunkWriter.progress(directory);
  }

  /** Continues after the {@code earlier} chunks. */
  public ChunkWriter write(List<Chunk> earlier, long logStartOffset) {
    return new ChunkWriter(directory, earlier, logStartOffset);
  }

  @Override
  public String toString() {
    return directory.toString();
  }
}
