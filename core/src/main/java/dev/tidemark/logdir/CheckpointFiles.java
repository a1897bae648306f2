package dev.tidemark.logdir;

import dev.tidemark.env.Directory;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.common.LogId;
import dev.tidemark.shard.ShardPlacement.Share;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The checkpoint files of one log directory, into which each data shard writes the entries of its
 * own partitions (its share). All methods except {@link #isComplete} block, and run in the
 * directory's {@linkplain LogDirWork#CHECKPOINTS checkpoint queue} or before any log is opened.
 *
 * <p>The file has one kernel boot id for all entries. It therefore keeps the previous boot id until
 * all shards have replaced their entries. If the process is killed before then, the next startup
 * treats that as a power loss.
 */
final class CheckpointFiles {
  private static final Logger LOG = LoggerFactory.getLogger(CheckpointFiles.class);

  private final Directory directory;
  private final String bootId;
  private final Set<Share> completeShares = ConcurrentHashMap.newKeySet();
  private @Nullable String writtenBootId;

  // A leader change truncates many logs, so the files' content is cached until the next checkpoint.
  private @Nullable LogDirCheckpoint lastRead;

  CheckpointFiles(Directory directory, String bootId) {
    this.directory = directory;
    this.bootId = bootId;
  }

  /** Whether this process has written all entries of the share. Callable from any thread. */
  boolean isComplete(Share share) {
    return completeShares.contains(share);
  }

  /** Replaces all entries of a share. */
  void writeAll(
      Share share, List<LogDirCheckpoint.Entry> entries, Map<LogId, CheckpointLimit> limits)
      throws IOException {
    lastRead = null;
    completeShares.remove(share);
    int shares = share.placement().count();
    LogDirCheckpoint before = shares == 1 ? new LogDirCheckpoint("") : readOrEmpty();
    if (!before.bootId().equals(writtenBootId)) {
      completeShares.clear();
    }
    before.keepOnly(id -> !share.owns(id.topic(), id.partition()));
    LogDirCheckpoint updated =
        before.withBootId(completeShares.size() + 1 == shares ? bootId : before.bootId());
    entries.forEach(entry -> put(updated, entry, limits));
    LogDirectory.writeCheckpoint(directory, updated);
    writtenBootId = updated.bootId();
    completeShares.add(share);
  }

  /** Updates some entries of a share that has been written in full. */
  void writeChanges(
      List<LogId> gone, List<LogDirCheckpoint.Entry> entries, Map<LogId, CheckpointLimit> limits)
      throws IOException {
    lastRead = null;
    LogDirCheckpoint checkpoint = LogDirCheckpoint.read(directory);
    if (!checkpoint.bootId().equals(writtenBootId)) {
      throw new IOException(
          "%s/%s was not written by this broker"
              .formatted(directory.path(), LogDirCheckpoint.FILE));
    }
    boolean changes = !entries.isEmpty();
    for (LogId id : gone) {
      changes |= checkpoint.of(id) != null;
      checkpoint.remove(id);
    }
    entries.forEach(entry -> put(checkpoint, entry, limits));
    if (changes) {
      LogDirectory.writeCheckpoint(directory, checkpoint);
    }
  }

  /** Adds the entry of an arriving log, even if no share has been written in full. */
  void add(LogDirCheckpoint.Entry entry) throws IOException {

    lastRead = null;
    LogDirCheckpoint checkpoint = readOrEmpty();
    checkpoint.put(entry);
    checkpoint.write(directory);
  }

  private static void put(
      LogDirCheckpoint checkpoint,
      LogDirCheckpoint.Entry entry,
      Map<LogId, CheckpointLimit> limits) {
    CheckpointLimit limit = limits.get(entry.id());
    if (limit == null) {
      checkpoint.put(entry);
    } else if (limit.isGone()) {
      checkpoint.remove(entry.id());
    } else {
      checkpoint.put(entry.limitedTo(limit));
    }
  }

  /** Durably lowers the checkpointed offsets of these logs to their new end offsets. */
  void lower(Map<LogId, CheckpointLimit> limits) throws IOException {
    LogDirCheckpoint checkpoint = lastRead == null ? readOrEmpty() : lastRead;
    lastRead = null; // the cache is invalid until the write succeeds
    boolean changes = false;
    for (Map.Entry<LogId, CheckpointLimit> limit : limits.entrySet()) {
      LogDirCheckpoint.Entry entry = checkpoint.of(limit.getKey());
      if (entry != null && needsLowering(entry, limit.getValue().endOffset())) {
        put(checkpoint, entry, limits);
        changes = true;
      }
    }
    if (changes) {
      checkpoint.write(directory);
    }
    lastRead = checkpoint;
  }

  /**
   * Whether a truncation to {@code endOffset} invalidates the entry. That is always so if the entry
   * has a summary, since the log's files are about to change.
   */
  private static boolean needsLowering(LogDirCheckpoint.Entry entry, long endOffset) {
    return entry.summary() != null
        || entry.recoveryPoint() > endOffset
        || entry.highWatermark() > endOffset
        || entry.verifiedOffset() > endOffset;
  }

  private LogDirCheckpoint readOrEmpty() throws IOException {
    try {
      return LogDirCheckpoint.read(directory);
    } catch (CorruptLogException e) {
      LOG.warn("{}; the next checkpoint rewrites it", e.getMessage());
      completeShares.clear();
      return new LogDirCheckpoint("");
    }
  }
}
