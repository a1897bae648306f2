package dev.tidemark.cli.backup.store;

import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.server.fs.FileDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Appends to a partition's files in a directory, syncs them and reads them back. */
final class FileChunkWriter implements ChunkWriter {
  private static final long SYNC_INTERVAL_NS = 2_000_000_000;

  /** Less than this is copied again after an interruption, rather than synced in each pass. */
  private static final long PAUSE_SYNC_BYTES = 1 << 20;

  private final Path directory;
  private final long logStartOffset;
  private final List<Chunk> chunks;
  private @Nullable Unsynced last;
  private @Nullable FileChannel file;
  private long openedNs;

  /** The chunk that grows, and the part of it that is durable. */
  private record Unsynced(Chunk prefix, Chunk.Builder sum) {}

  FileChunkWriter(Path directory, List<Chunk> earlier, long logStartOffset) {
    this.directory = directory;
    this.chunks = new ArrayList<>(earlier);
    this.logStartOffset = logStartOffset;
  }

  @Override
  public void append(List<ByteBuffer> batches) throws IOException {
    if (last == null) {
      PrivateFiles.createDirectories(directory);
      Chunk prefix =
          !chunks.isEmpty() && canGrow(chunks.get(chunks.size() - 1))
              ? chunks.remove(chunks.size() - 1)
              : Chunk.empty(new BatchHeader().wrap(batches.get(0), 0).baseOffset());
      last = new Unsynced(prefix, new Chunk.Builder(prefix));
    }
    FileChannel channel = open(last.prefix);
    batches.forEach(last.sum::add);
    ByteBuffer[] all = batches.toArray(ByteBuffer[]::new);
    while (all[all.length - 1].hasRemaining()) {
      channel.write(all);
    }
    if (last.sum.bytes() >= Chunk.FULL_BYTES || System.nanoTime() - openedNs >= SYNC_INTERVAL_NS) {
      sync();
    }
  }

  private FileChannel open(Chunk chunk) throws IOException {
    if (file == null) {
      file = PrivateFiles.open(directory.resolve(chunk.file()), StandardOpenOption.APPEND);
      openedNs = System.nanoTime();
    }
    return file;
  }

  /** A file with expired records stops growing, so that it can be deleted one day. */
  private boolean canGrow(Chunk chunk) throws IOException {
    return chunk.bytes() < Chunk.FULL_BYTES
        && chunk.startOffset() >= logStartOffset
        && Files.size(directory.resolve(chunk.file())) == chunk.bytes();
  }

  private void sync() throws IOException {
    if (last == null) {
      return;
    }
    Chunk prefix = last.prefix;
    Chunk chunk = last.sum.build();
    open(chunk).force(true); // also what earlier descriptors of the file have written
    close();
    if (prefix.bytes() == 0) {
      new FileDirectory(directory).sync();
    }
    Path path = directory.resolve(chunk.file());
    try (FileChannel written = FileChannel.open(path);
        var reader =
            new ChunkReader(
                path.toString(),
                Channels.newInputStream(written.position(prefix.bytes())),
                prefix,
                chunk)) {
      reader.verify();
    }
    chunks.add(chunk);
    last = null;
    PrivateFiles.replace(directory.resolve(Layout.PROGRESS), JsonFiles.encode(chunks), false);
  }

  @Override
  public List<Chunk> chunks() {
    List<Chunk> all = new ArrayList<>(chunks);
    if (last != null) {
      all.add(last.sum.build());
    }
    return all;
  }

  @Override
  public void pause(boolean isUrgent) throws IOException {
    if (!isUrgent && last != null && last.sum.bytes() - last.prefix.bytes() >= PAUSE_SYNC_BYTES) {
      sync();
    }
    close();
  }

  @Override
  public List<Chunk> finish() throws IOException {
    sync();
    return List.copyOf(chunks);
  }

  @Override
  public void drop(Predicate<Chunk> isOutdated) throws IOException {
    chunks.removeIf(isOutdated);
    if (last != null && isOutdated.test(last.sum.build())) {
      last = null;
      close();
    }
  }

  @Override
  public void close() throws IOException {
    if (file != null) {
      file.close();
      file = null;
    }
  }
}
