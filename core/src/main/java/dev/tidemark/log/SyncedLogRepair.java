package dev.tidemark.log;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import dev.tidemark.env.Probe;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.file.PartitionFiles;
import dev.tidemark.log.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reduces a log's files to the batches that a {@link SyncedLogCheck} has found valid. After a crash
 * at any step, the next check finds the same batches.
 */
public final class SyncedLogRepair {
  private static final Logger LOG = LoggerFactory.getLogger(SyncedLogRepair.class);

  private SyncedLogRepair() {}

  /** Returns the options with which to open the log. Blocks. */
  public static LogOpenOptions run(LogId id, SyncedLogCheck check, boolean cleanShutdown)
      throws IOException {
    if (check.isDamaged()) {
      throw new IllegalArgumentException(check.describeEnd());
    }
    Directory dir = check.dir;
    if (check.fault != null) {
      truncateTail(check);
    }
    if (!cleanShutdown) {
      // A sync may have failed, so at least the last batch counts as unsynced.
      if (check.unsyncedOffset() < check.lastBatch.offset()) {
        UnsyncedRewrite.run(dir, check.unsyncedOffset(), 0);
      } else {
        UnsyncedRewrite.run(dir, check.lastBatch.offset(), check.lastBatch.position());
      }
    }
    if (check.coveredFault != null) {
      deletePrefix(check);
    }
    // Opening the log writes these two again.
    if (!check.epochs.matchesFile()) {
      dir.delete(FileNames.EPOCHS);
    }
    Uuid topicId = PartitionFiles.topicIdIn(dir);
    if (topicId != null && !topicId.equals(id.topicId())) {
      LOG.warn("{}/{} is damaged; rewriting it", dir.path(), FileNames.METADATA);
      dir.delete(FileNames.METADATA);
    }
    return cleanShutdown && check.fault == null && check.coveredFault == null
        ? LogOpenOptions.ofSyncedAppends(check.endOffset())
        : LogOpenOptions.ofSyncedAppends();
  }

  private static void truncateTail(SyncedLogCheck check) throws IOException {
    Probe.RECOVERY_CUTS_A_TAIL.reached();
    LOG.warn("{}. An interrupted write can cause this; truncating there", check.describeEnd());
    for (long later : check.segments.tailSet(check.end.segment(), false).descendingSet()) {
      Segment.markDeleted(check.dir, later);
      check.dir.sync();
    }
    try (LogFile file = check.dir.open(check.end.fileName(), OpenMode.READ_WRITE)) {
      file.truncate(check.end.position());
      file.sync();
    }
  }

  private static void deletePrefix(SyncedLogCheck check) throws IOException {
    Directory dir = check.dir;
    long startOffset = check.startOffset();
    LOG.warn(
        "{}. A snapshot has all records below offset {}, so the log now starts there",
        check.coveredFault,
        startOffset);
    dir.sync(); // a killed process may not have synced the name of the snapshot or the copy
    if (!check.segments.contains(startOffset)) {
      dir.writeAtomically(FileNames.of(startOffset, FileNames.LOG), readFrom(dir, check.start));
    }
    for (long earlier : check.segments.headSet(startOffset)) {
      Segment.markDeleted(dir, earlier);
    }
    dir.sync();
  }

  private static byte[] readFrom(Directory dir, SyncedLogCheck.Boundary start) throws IOException {
    if (!dir.exists(start.fileName())) {
      return new byte[0];
    }
    try (LogFile file = dir.open(start.fileName(), OpenMode.READ)) {
      ByteBuffer rest = ByteBuffer.allocate(Math.toIntExact(file.size() - start.position()));
      if (rest.hasRemaining() && file.read(rest, start.position()) < rest.capacity()) {
        throw new IOException(file.path() + " cannot be read to its end");
      }
      return rest.array();
    }
  }
}
