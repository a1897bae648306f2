package dev.tidemark.cli.backup.store;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;

/** The files of one partition's copies. Its methods may be called from any thread. */
public final class ChunkFiles {
  private final Storage storage;
  private final String partition;

  public ChunkFiles(Path directory) {
    this(new DirectoryStorage(directory, null), ".");
  }

  ChunkFiles(Storage storage, String partition) {
    this.storage = storage;
    this.partition = partition;
  }

  String keyOf(Chunk chunk) {
    return partition + "/" + chunk.file();
  }

  public ChunkReader read(Chunk chunk) throws IOException {
    String name = storage.nameOf(keyOf(chunk));
    InputStream in = storage.read(keyOf(chunk), chunk.bytes());
    if (in == null) {
      throw ChunkReader.tooShort(name);
    }
    return new ChunkReader(name, in, chunk.start(), chunk);
  }

  /** Reads the whole chunk. */
  public void verify(Chunk chunk) throws IOException {
    try (ChunkReader reader = read(chunk)) {
      reader.verify();
    }
  }

  /** Checks only the file's size. */
  public void requirePresent(Chunk chunk) throws IOException {
    if (storage.sizeOf(keyOf(chunk)) < chunk.bytes()) {
      throw ChunkReader.tooShort(storage.nameOf(keyOf(chunk)));
    }
  }

  /** The chunks that an unfinished backup has reached; empty if there are none. */
  public List<Chunk> progress() throws IOException {
    return storage.progress(partition);
  }

  /** Continues after the {@code earlier} chunks. */
  public ChunkWriter write(List<Chunk> earlier, long logStartOffset) {
    return storage.writer(partition, earlier, logStartOffset);
  }

  @Override
  public String toString() {
    return storage.nameOf(partition);
  }
}
