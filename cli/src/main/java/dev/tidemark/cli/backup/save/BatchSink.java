package dev.tidemark.cli.backup.save;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.backup.store.Chunk;
import dev.tidemark.cli.backup.store.ChunkWriter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Takes the batches of one partition, in order. */
interface BatchSink {
  void append(List<ByteBuffer> batches) throws IOException;

  /** Forgets all batches. */
  void clear() throws IOException;

  /** Null if the sink is empty, or can only go back to its start. */
  default @Nullable Chunk lastChunk() {
    return null;
  }

  default void dropLastChunk() throws IOException {}

  /** See {@link ChunkWriter#pause}. */
  default void pause(boolean isUrgent) throws IOException {}

  /** Stores the batches in the backup. */
  record Stored(ChunkWriter writer) implements BatchSink {
    @Override
    public void append(List<ByteBuffer> batches) throws IOException {
      writer.append(batches);
    }

    @Override
    public void clear() throws IOException {
      writer.drop(chunk -> true);
    }

    @Override
    public @Nullable Chunk lastChunk() {
      List<Chunk> chunks = writer.chunks();
      return chunks.isEmpty() ? null : chunks.get(chunks.size() - 1);
    }

    @Override
    public void dropLastChunk() throws IOException {
      String file = requireNonNull(lastChunk()).file();
      writer.drop(chunk -> chunk.file().equals(file));
    }

    @Override
    public void pause(boolean isUrgent) throws IOException {
      writer.pause(isUrgent);
    }
  }

  /** Keeps only the state that the batches add up to. */
  final class Replayed<T> implements BatchSink {
    private final Supplier<T> empty;
    private final BiConsumer<T, ByteBuffer> replay;
    private T state;

    Replayed(Supplier<T> empty, BiConsumer<T, ByteBuffer> replay) {
      this.empty = empty;
      this.replay = replay;
      this.state = empty.get();
    }

    T state() {
      return state;
    }

    @Override
    public void append(List<ByteBuffer> batches) {
      batches.forEach(batch -> replay.accept(state, batch));
    }

    @Override
    public void clear() {
      state = empty.get();
    }
  }
}
