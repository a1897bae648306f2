package dev.tidemark.cli.backup.store;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.backup.store.BucketLock.Kind;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.env.ObjectStore;
import dev.tidemark.env.ObjectStore.Content;
import dev.tidemark.env.ObjectStore.Entry;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Backups in a bucket.
 *
 * <p>A lock that expires cannot stop a run that was frozen and wakes, so the locks only avoid
 * wasted work and protect readers. The generations are safe by these rules:
 *
 * <ul>
 *   <li>A run that has started from generation N can only add N + 1, with a conditional PUT. Of all
 *       such runs, one succeeds.
 *   <li>Only that run deletes, and only objects that it knew before its PUT and that no kept
 *       generation needs. Any run that can still succeed starts from N + 1 or later, and uses that
 *       generation's objects and new ones with random names. So a deletion may arrive at any time.
 *   <li>A run may sleep until N + 1 has been added and deleted again. The newest generation is
 *       never deleted, so the run finds a later one, and withdraws its own.
 * </ul>
 */
final class BucketStorage implements Storage {
  private final Bucket bucket;
  private final ObjectStore store;
  private final BucketProgress progress;
  private @Nullable BucketLock lock;
  private @Nullable BucketUploads uploads;
  private volatile List<Entry> generations = List.of();
  private int startedFrom;
  private boolean hasCommitted;

  BucketStorage(Bucket bucket) {
    this.bucket = bucket;
    store = bucket.store();
    progress = new BucketProgress(store);
  }

  void openForWriting() throws IOException, CommandException {
    Spool spool = new Spool(bucket.spoolDirectory());
    uploads = new BucketUploads(store, spool, progress);
    // Before the first write, so that a wrong prefix is left as it was.
    if (listGenerations() == 0) {
      BucketAdmission.requireUnused(bucket);
    }
    lock = BucketAdmission.asWriter(bucket);
    if (!lock.storeHonorsConditions()) {
      throw CommandException.failed(
          "the store of %s ignores If-None-Match, so two backups could overwrite each other's generations; upgrade it, or back up to a directory"
              .formatted(bucket.url()));
    }
    lock.deleteExpired();
    startedFrom = listGenerations();
    progress.load(startedFrom);
    uploads.list();
    lock.repeat(progress::save);
  }

  void openForReading() throws IOException, CommandException {
    if (listGenerations() > 0) {
      lock = BucketAdmission.asReader(bucket);
      listGenerations();
    }
  }

  /** Returns the newest number, or 0. */
  private int listGenerations() throws IOException {
    List<Entry> found = new ArrayList<>();
    store.list(Layout.GENERATIONS + "/", found::add);
    generations = found.stream().filter(entry -> Layout.numberOf(entry.key()) > 0).toList();
    return generations.stream().mapToInt(entry -> Layout.numberOf(entry.key())).max().orElse(0);
  }

  /** As they were listed when the bucket was opened, or after this run's commit. */
  @Override
  public List<Entry> generations() {
    return generations;
  }

  @Override
  public String nameOf(String key) {
    return key.isEmpty() ? bucket.url() : bucket.url() + "/" + key;
  }

  @Override
  public @Nullable InputStream read(String key, long bytes) throws IOException {
    InputStream found = store.get(key, 0, bytes);
    if (found == null && uploads != null && !hasCommitted) {
      // It is no damage if a later run has deleted the object.
      requireNotOvertaken(startedFrom + 1);
    }
    return found;
  }

  private void requireNotOvertaken(int number) throws IOException {
    if (listGenerations() >= number) {
      throw overtaken();
    }
  }

  private IOException overtaken() {
    return new IOException(
        "another backup has added a generation to %s while this one was stalled"
            .formatted(bucket.url()));
  }

  @Override
  public long sizeOf(String key) throws IOException {
    if (uploads != null) {
      return uploads.sizeOf(key);
    }
    List<Entry> found = new ArrayList<>();
    store.list(key, found::add);
    return found.isEmpty() ? -1 : found.get(0).bytes();
  }

  @Override
  public List<Chunk> progress(String partition) {
    return progress.of(partition);
  }

  @Override
  public ChunkWriter writer(String partition, List<Chunk> earlier, long logStartOffset) {
    return new BucketChunkWriter(
        requireNonNull(uploads),
        new ChunkFiles(this, partition),
        partition,
        earlier,
        logStartOffset);
  }

  @Override
  public void commit(Generation generation, byte[] document) throws IOException {
    int number = generation.number();
    String key = Layout.generation(number);
    requireNonNull(uploads).awaitAll();
    requireNotOvertaken(number);
    // The object is this run's own if only the response to its first attempt was lost.
    if (!store.putIfAbsent(key, Content.of(document))
        && !Arrays.equals(document, JsonFiles.bytesOf(this, key))) {
      throw overtaken();
    }
    progress.committed(number);
    if (listGenerations() > number) {
      // If the run has stalled after its PUT instead, the generation is whole, and may be needed.
      if (!hasAllChunks(generation)) {
        store.delete(key);
      }
      throw overtaken();
    }
    hasCommitted = true;
  }

  private boolean hasAllChunks(Generation generation) throws IOException {
    Set<String> missing = generation.files().collect(Collectors.toCollection(HashSet::new));
    store.list(
        Layout.DATA + "/",
        entry -> {
          missing.remove(entry.key().substring(entry.key().lastIndexOf('/') + 1));
          return true;
        });
    return missing.isEmpty();
  }

  @Override
  public void cache(String key, byte[] document) throws IOException {
    store.put(key, Content.of(document));
  }

  @Override
  public boolean canSweepEarly() {
    return false;
  }

  @Override
  public @Nullable Pruner tryPruning() throws IOException {
    BucketLock pruning = BucketLock.announce(store, Kind.PRUNER, bucket.lockExpiry());
    if (!pruning.others(Kind.READER).isEmpty()) {
      pruning.close();
      return null;
    }
    return new LockedPruner(pruning);
  }

  private final class LockedPruner implements Pruner {
    private final BucketLock pruning;

    LockedPruner(BucketLock pruning) {
      this.pruning = pruning;
    }

    /** A reader may have begun since the lock lapsed. */
    private void requireLock() throws IOException {
      if (pruning.hasLapsed()) {
        throw new IOException("the lock on " + bucket.url() + " has expired during a stall");
      }
    }

    @Override
    public void delete(int number) throws IOException {
      requireLock();
      store.delete(Layout.generation(number));
    }

    @Override
    public void sweep(Predicate<String> isUsed, boolean keepsProgress) throws IOException {
      Set<String> unfinished = progress.carryOver(isUsed, keepsProgress);
      BucketUploads files = requireNonNull(uploads);
      files.delete(files.unused(isUsed.or(unfinished::contains)), this::requireLock);
    }

    @Override
    public void close() {
      pruning.close();
    }
  }

  @Override
  public void close() throws IOException {
    try (store) {
      try {
        if (uploads != null) {
          uploads.close();
        }
      } finally {
        if (lock != null) {
          lock.close();
        }
      }
      if (hasCommitted) {
        System.out.printf(
            "Requests to %s: %s.%n",
            bucket.url(),
            store.requestCounts().entrySet().stream()
                .map(count -> count.getValue() + " " + count.getKey())
                .collect(Collectors.joining(", ")));
      }
    }
  }
}
