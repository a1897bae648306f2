package dev.tidemark.replica.losttail;

import dev.tidemark.env.Directory;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.TailCopy;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.common.RemovedTail;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The lost tails of a partition on this broker, oldest first. One file in the partition directory
 * lists them, and files beside it hold the removed batches. The methods block, and must run in the
 * background queue {@link #QUEUE}, which serializes the changes.
 */
public final class LostTails {
  public static final String QUEUE = "lost-tails";

  private static final Logger LOG = LoggerFactory.getLogger(LostTails.class);

  /** Beyond this many, the oldest tails are evicted. */
  public static final int MAX_LISTED = 100;

  private final LogId id;
  private final Directory dir;
  private final long maxBytes;

  /**
   * Accesses the lost tails in a partition directory.
   *
   * @param maxBytes the limit on the total size of the kept batches; the oldest are evicted. Tails
   *     with committed records are exempt: they are kept whole until an operator drops them
   */
  public LostTails(LogId id, Directory dir, long maxBytes) {
    this.id = id;
    this.dir = dir;
    this.maxBytes = maxBytes;
  }

  /**
   * Returns all listed tails. A damaged list is treated as empty, and is replaced by the next
   * write.
   */
  public List<LostTail> all() throws IOException {
    try {
      return listedIn(dir);
    } catch (CorruptLogException e) {
      LOG.error("[Partition {}] Discarding the damaged list of lost tails: {}", id, e.getMessage());
      return new ArrayList<>();
    }
  }

  /**
   * Returns the tails listed in a partition directory, in file order.
   *
   * @throws CorruptLogException if the list is damaged
   */
  public static List<LostTail> listedIn(Directory dir) throws IOException {
    return dir.exists(TailCopy.LIST)
        ? LostTailList.parse(dir.readAll(TailCopy.LIST), dir.path() + "/" + TailCopy.LIST)
        : new ArrayList<>();
  }

  /**
   * Creates a copy of the records that a truncation will remove, for {@link #keep}. Does not block.
   */
  public TailCopy copyFrom(PartitionLog log, long offset, int leaderEpoch, long highWatermark) {
    long limit = offset < highWatermark ? Long.MAX_VALUE : maxBytes;
    return new TailCopy(log, offset, leaderEpoch, highWatermark, limit);
  }

  /**
   * Adds a finished copy to the list. The batches are made durable first, then the list.
   *
   * @return null if there was nothing to keep
   */
  public @Nullable LostTail keep(TailCopy copy, int leaderEpoch, long nowMs) throws IOException {
    // Skips the copy if an earlier tail already has its records. After a crash just before the
    // truncation, the high watermark may be lower, so this copy may be subject to the size limit
    // and must not replace the complete one.
    for (LostTail earlier : all()) {
      if (earlier.hasCommittedRecords() && copy.isContainedIn(earlier.removed())) {
        copy.abandon();
        return null;
      }
    }
    RemovedTail removed = copy.finish();
    if (removed == null) {
      return null;
    }
    LostTail tail = new LostTail(leaderEpoch, nowMs, removed, copy.fileName());
    add(tail);
    return tail;
  }

  private void add(LostTail tail) throws IOException {
    List<LostTail> all = all();
    List<String> obsoleteFiles = new ArrayList<>();
    // Replaces a tail with the same records, which exists if the broker crashed between saving it
    // and truncating.
    for (LostTail same : all.stream().filter(tail::hasSameRecords).toList()) {
      all.remove(same);
      obsoleteFiles.add(same.file());
    }
    evictOldest(all, tail.hasCommittedRecords() ? 0 : tail.removed().keptBytes(), obsoleteFiles);
    all.add(tail);
    obsoleteFiles.remove(tail.file());
    write(dir, all, obsoleteFiles);
  }

  private void evictOldest(List<LostTail> all, long newBytes, List<String> obsoleteFiles) {
    List<LostTail> evictable = new ArrayList<>(all);
    evictable.removeIf(LostTail::hasCommittedRecords);
    while (evictable.size() >= MAX_LISTED) {
      LostTail oldest = evictable.remove(0);
      all.remove(oldest);
      obsoleteFiles.add(oldest.file());
    }
    long kept = newBytes + evictable.stream().mapToLong(tail -> tail.removed().keptBytes()).sum();
    for (LostTail oldest : evictable) {
      if (kept > maxBytes && oldest.removed().keptBytes() > 0) {
        kept -= oldest.removed().keptBytes();
        obsoleteFiles.add(oldest.file());
        all.set(all.indexOf(oldest), oldest.withoutFile());
      }
    }
  }

  private static void write(Directory dir, List<LostTail> all, List<String> obsoleteFiles)
      throws IOException {
    if (all.isEmpty()) {
      dir.delete(TailCopy.LIST);
      dir.sync();
    } else {
      dir.writeAtomically(TailCopy.LIST, LostTailList.toFile(all));
    }
    for (String file : obsoleteFiles) {
      dir.delete(file);
    }
  }

  /** Removes a tail from the list and deletes its file. Returns false if it is not listed. */
  public static boolean drop(Directory dir, String name) throws IOException {
    List<LostTail> all = listedIn(dir);
    for (LostTail tail : all) {
      if (tail.name().equals(name)) {
        all.remove(tail);
        write(dir, all, List.of(tail.file()));
        return true;
      }
    }
    return false;
  }
}
