package dev.tidemark.cli.backup.store;

import dev.tidemark.protocol.batch.BatchHeader;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Collects a partition's new batches in the spool, and uploads them as one object.
 *
 * <p>An object cannot grow, and frequent backups would leave a small one each. So a new object
 * takes in the chunks before it, as long as they are not much larger than what it has. As in a
 * binary counter, a partition then ends in only a few small chunks, and a byte is uploaded again
 * only when its chunk grows by a good part.
 */
final class BucketChunkWriter implements ChunkWriter {
  /** A chunk below this size is always taken in, since a request costs more than its bytes. */
  private static final long SMALL_BYTES = 256 << 10;

  private static final double MAX_SIZE_RATIO = 1.5;

  /** A slow copy is stored this often, so that an interruption does not lose it. */
  private static final long STORE_INTERVAL_NS = 60_000_000_000L;

  private static final int BUFFER_BYTES = 64 << 10;

  private final BucketUploads uploads;
  private final ChunkFiles files;
  private final String partition;
  private final long logStartOffset;
  private final List<Chunk> chunks;
  private CompletableFuture<?> stored = CompletableFuture.completedFuture(true);
  private @Nullable Draft draft;
  private boolean isPaused;
  private long resumedNs;

  /** A chunk in the spool. */
  private record Draft(Spool.Piece piece, Chunk.Builder sum) {
    void add(ByteBuffer batch, OutputStream out) throws IOException {
      sum.add(batch);
      if (batch.hasArray()) {
        out.write(batch.array(), batch.arrayOffset(), batch.limit());
      } else {
        byte[] copy = new byte[batch.limit()];
        batch.get(0, copy);
        out.write(copy);
      }
    }

    void addAll(ChunkReader source) throws IOException {
      try (source;
          OutputStream out = new BufferedOutputStream(piece, BUFFER_BYTES)) {
        for (ByteBuffer batch = source.next(); batch != null; batch = source.next()) {
          add(batch, out);
        }
      }
    }
  }

  BucketChunkWriter(
      BucketUploads uploads,
      ChunkFiles files,
      String partition,
      List<Chunk> earlier,
      long logStartOffset) {
    this.uploads = uploads;
    this.files = files;
    this.partition = partition;
    this.chunks = new ArrayList<>(earlier);
    this.logStartOffset = logStartOffset;
  }

  private Draft newDraft(long startOffset) {
    return new Draft(uploads.newPiece(), new Chunk.Builder(Chunk.empty(startOffset)));
  }

  @Override
  public void append(List<ByteBuffer> batches) throws IOException {
    if (draft == null || isPaused) {
      isPaused = false;
      resumedNs = System.nanoTime();
    }
    if (draft == null) {
      draft = newDraft(new BatchHeader().wrap(batches.get(0), 0).baseOffset());
    }
    long bytes = batches.stream().mapToLong(ByteBuffer::limit).sum();
    try (var out = new BufferedOutputStream(draft.piece, (int) Math.min(bytes, BUFFER_BYTES))) {
      for (ByteBuffer batch : batches) {
        draft.add(batch, out);
      }
    }
    if (draft.sum.bytes() >= Chunk.FULL_BYTES
        || System.nanoTime() - resumedNs >= STORE_INTERVAL_NS) {
      store();
    }
  }

  /** Starts the upload of the draft. */
  private void store() throws IOException {
    if (draft == null) {
      return;
    }
    List<Chunk> replaced = chunks.subList(firstToReplace(draft.sum.bytes()), chunks.size());
    if (!replaced.isEmpty()) {
      draft = merge(replaced, draft);
      replaced.clear();
    }
    Chunk chunk = draft.sum.build();
    var upload = uploads.start(files.keyOf(chunk), draft.piece);
    draft = null;
    chunks.add(chunk);
    List<Chunk> reached = List.copyOf(chunks);
    stored =
        CompletableFuture.allOf(stored, upload).thenRun(() -> uploads.note(partition, reached));
  }

  /** A chunk with expired records is left alone, so that it can be deleted one day. */
  private int firstToReplace(long newBytes) {
    int first = chunks.size();
    for (long bytes = newBytes; first > 0; first--) {
      Chunk before = chunks.get(first - 1);
      boolean isSmall = before.bytes() < SMALL_BYTES || before.bytes() < MAX_SIZE_RATIO * bytes;
      bytes += before.bytes();
      if (!isSmall || bytes > Chunk.FULL_BYTES || before.startOffset() < logStartOffset) {
        break;
      }
    }
    return first;
  }

  private Draft merge(List<Chunk> earlier, Draft last) throws IOException {
    BucketTasks.await(stored);
    Draft merged = newDraft(earlier.get(0).startOffset());
    for (Chunk chunk : earlier) {
      try {
        merged.addAll(files.read(chunk));
      } catch (DamagedFileException e) {
        uploads.noteDamage(files.keyOf(chunk));
        throw e;
      }
    }
    Chunk own = last.sum.build();
    String name = "the temporary copy of " + files;
    merged.addAll(new ChunkReader(name, last.piece.read(), own.start(), own));
    last.piece.discard();
    return merged;
  }

  @Override
  public List<Chunk> chunks() {
    List<Chunk> all = new ArrayList<>(chunks);
    if (draft != null) {
      all.add(draft.sum.build());
    }
    return all;
  }

  @Override
  public void pause(boolean isUrgent) throws IOException {
    isPaused = true;
    if (!isUrgent && uploads.isSpoolFull()) {
      store();
    }
  }

  @Override
  public List<Chunk> finish() throws IOException {
    store();
    return List.copyOf(chunks);
  }

  @Override
  public void drop(Predicate<Chunk> isOutdated) {
    chunks.removeIf(isOutdated);
    if (draft != null && isOutdated.test(draft.sum.build())) {
      close();
    }
  }

  @Override
  public void close() {
    if (draft != null) {
      draft.piece.discard();
      draft = null;
    }
  }
}
