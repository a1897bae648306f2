package dev.tidemark.cli.backup.store;

import dev.tidemark.cli.backup.store.BucketLock.Kind;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.env.ObjectStore.Entry;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/** Decides when a command may begin to use a bucket. */
final class BucketAdmission {
  private static final Set<String> OWN_NAMES =
      Set.of(Layout.GENERATIONS, Layout.DATA, Layout.INDEX, Layout.PROGRESS, "locks", "lock");

  private static final int POLLS_PER_EXPIRY = 20;

  /** Many expiries, so that only a live command can exhaust them. */
  private static final int MAX_POLLS = 20 * POLLS_PER_EXPIRY;

  private BucketAdmission() {}

  /** Requires that a prefix without generations holds only what an unfinished backup leaves. */
  static void requireUnused(Bucket bucket) throws IOException, CommandException {
    List<String> foreign = new ArrayList<>();
    bucket
        .store()
        .list(
            "",
            entry -> {
              String name = entry.key().split("/", 2)[0];
              // Consoles create a folder as an object with the name of the prefix.
              if (!name.isEmpty() && !OWN_NAMES.contains(name) && !Layout.isHidden(name)) {
                foreign.add(name);
              }
              return foreign.isEmpty();
            });
    if (!foreign.isEmpty()) {
      throw Layout.occupied(bucket.url(), foreign.get(0));
    }
  }

  /** Waits until another backup's lock has expired, and fails as soon as that is renewed. */
  static BucketLock asWriter(Bucket bucket) throws IOException, CommandException {
    Map<String, Long> firstSeen = new HashMap<>();
    for (int poll = 0; poll < MAX_POLLS; poll++) {
      BucketLock lock = BucketLock.announce(bucket.store(), Kind.WRITER, bucket.lockExpiry());
      List<Entry> others = lock.others(Kind.WRITER);
      if (others.isEmpty()) {
        return lock;
      }
      lock.close();
      for (Entry other : others) {
        if (firstSeen.computeIfAbsent(other.key(), key -> other.modifiedMs())
            != other.modifiedMs()) {
          throw Layout.inUse(bucket.url());
        }
      }
      if (poll == 0) {
        System.err.printf(
            "Waiting: another backup has locked %s. If it was killed, its lock expires within %d s.%n",
            bucket.url(), bucket.lockExpiry().toSeconds());
      }
      pause(bucket);
    }
    throw Layout.inUse(bucket.url());
  }

  /**
   * Waits for deletions that have begun. Returns null if the store takes no lock, as a full one.
   */
  static @Nullable BucketLock asReader(Bucket bucket) throws IOException, CommandException {
    for (int poll = 0; poll < MAX_POLLS; poll++) {
      BucketLock lock;
      try {
        lock = BucketLock.announce(bucket.store(), Kind.READER, bucket.lockExpiry());
      } catch (InterruptedIOException e) {
        throw e;
      } catch (IOException e) {
        bucket.store().list(Layout.GENERATIONS, first -> false); // throws if reading fails too
        System.err.printf(
            "Warning: %s. Without that lock, a backup may delete an old generation while it is being read.%n",
            e.getMessage());
        return null;
      }
      if (lock.others(Kind.PRUNER).isEmpty()) {
        return lock;
      }
      lock.close();
      if (poll == 0) {
        System.err.println(
            "Waiting: a backup is deleting old generations of " + bucket.url() + ".");
      }
      pause(bucket);
    }
    throw Layout.inUse(bucket.url());
  }

  /** The pause is random, so that two commands that have seen each other do not meet again. */
  private static void pause(Bucket bucket) throws IOException {
    long meanMs = bucket.lockExpiry().toMillis() / POLLS_PER_EXPIRY;
    try {
      Thread.sleep(ThreadLocalRandom.current().nextLong(meanMs / 2, meanMs * 3 / 2));
    } catch (InterruptedException e) {
      throw BucketTasks.interrupted();
    }
  }
}
