package dev.tidemark.cli.backup.store;

import dev.tidemark.env.ObjectStore;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/**
 * The files of batches in a bucket that a backup writes to. One listing at the start and the run's
 * own uploads say what exists. The uploads of any later run are thus unknown, and never deleted.
 */
final class BucketUploads implements Closeable {
  /** Beyond this, a partition's new batches are uploaded when it pauses, not at the run's end. */
  private static final long MAX_WAITING_BYTES = 256 << 20;

  private final ObjectStore store;
  private final Spool spool;
  private final BucketProgress progress;
  private final BucketTasks tasks = new BucketTasks();
  private final Map<String, Long> sizes = new ConcurrentHashMap<>();
  private final AtomicLong uploadingBytes = new AtomicLong();

  BucketUploads(ObjectStore store, Spool spool, BucketProgress progress) {
    this.store = store;
    this.spool = spool;
    this.progress = progress;
  }

  void list() throws IOException {
    store.list(
        Layout.DATA + "/",
        entry -> {
          String key = entry.key();
          if (Layout.isPartition(key.substring(0, key.lastIndexOf('/')))
              && Chunk.isFileName(fileOf(key))) {
            sizes.put(key, entry.bytes());
          }
          return true;
        });
  }

  private static String fileOf(String key) {
    return key.substring(key.lastIndexOf('/') + 1);
  }

  long sizeOf(String key) {
    return progress.isDamaged(key) ? -1 : sizes.getOrDefault(key, -1L);
  }

  Spool.Piece newPiece() {
    return spool.newPiece();
  }

  boolean isSpoolFull() {
    return spool.bytes() - uploadingBytes.get() > MAX_WAITING_BYTES;
  }

  /** Uploads the piece, and discards it. */
  CompletableFuture<?> start(String key, Spool.Piece piece) throws IOException {
    ObjectStore.Content content = piece.finish();
    uploadingBytes.addAndGet(content.bytes());
    return tasks.submit(
        content.bytes(),
        () -> {
          try {
            store.put(key, content);
            sizes.put(key, content.bytes());
          } finally {
            piece.discard();
            uploadingBytes.addAndGet(-content.bytes());
          }
        });
  }

  void awaitAll() throws IOException {
    tasks.awaitAll();
  }

  void note(String partition, List<Chunk> stored) {
    progress.note(partition, stored);
  }

  void noteDamage(String key) {
    progress.noteDamage(key);
  }

  /** The keys of the files whose names are not used. */
  List<String> unused(Predicate<String> isUsed) {
    return sizes.keySet().stream().filter(key -> !isUsed.test(fileOf(key))).toList();
  }

  /** Deletes in parallel, and asks {@code guard} before each request. */
  void delete(List<String> keys, BucketTasks.Task guard) throws IOException {
    for (String key : keys) {
      var _ =
          tasks.submit(
              0,
              () -> {
                guard.run();
                store.delete(key);
                sizes.remove(key);
              });
    }
    tasks.awaitAll();
  }

  @Override
  public void close() throws IOException {
    tasks.close();
    spool.close();
  }
}
