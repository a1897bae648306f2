package dev.tidemark.log.check;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.epoch.LeaderEpochs;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.manifest.CompactionMark;
import dev.tidemark.log.manifest.CompactionState;
import dev.tidemark.log.manifest.LogEdit;
import dev.tidemark.log.manifest.ManifestFile;
import dev.tidemark.log.manifest.ReplicaManifest;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.log.segment.SegmentMarkers;
import dev.tidemark.log.segment.StoredBatchRules;
import dev.tidemark.log.segment.TxnIndexChecksum;
import dev.tidemark.protocol.batch.BatchFilter;
import dev.tidemark.protocol.batch.BatchHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Replaces one sealed segment of a closed log with another replica's batches for its offsets,
 * however those are framed. The methods block unless noted, and run one at a time.
 *
 * <p>The batches are verified and synced in a temporary file. Then the manifest takes on what the
 * source has removed, the indexes are invalidated, and one rename swaps the file in. Before that
 * rename the log is as damaged as it was, and after it recovery rebuilds the indexes.
 *
 * <p>The two logs may be compacted to different marks. Neither may have purged a tombstone or
 * marker that the other's earlier records need, so both seams follow the rule for a copy that
 * continues at another leader (docs/internals/decisions/0039-missed-tombstones.md).
 */
public final class SegmentReplacement {
  private final Directory dir;
  private final SegmentRange range;
  private final LeaderEpochs epochs;
  private final long nowMs;
  private final String temporary;
  private final NavigableSet<Long> segments;
  private final ReplicaManifest before;
  private ReplicaManifest after;
  private @Nullable BatchSource lastSource;
  private long nextOffset;
  private long writtenEndOffset;
  private long bytes;
  private boolean hasGaps;

  /** {@code epochs} are the damaged log's. Changes nothing. */
  public SegmentReplacement(Directory dir, SegmentRange range, LeaderEpochs epochs, long nowMs)
      throws IOException {
    this.dir = dir;
    this.range = range;
    this.epochs = epochs;
    this.nowMs = nowMs;
    this.temporary = range.fileName() + FileNames.TEMPORARY;
    this.segments = SegmentRange.baseOffsetsIn(dir.list());
    this.before = ManifestFile.read(dir);
    this.after = before;
    this.nextOffset = range.baseOffset();
    this.writtenEndOffset = nextOffset;
  }

  /**
   * Where the next part must start; the range's end once the segment is swapped in. Does not block.
   */
  public long nextOffset() {
    return nextOffset;
  }

  /** The bytes written so far. Does not block. */
  public long bytes() {
    return bytes;
  }

  /**
   * Adds the source's next undamaged part, and swaps the segment in after the last one.
   *
   * @return why the source cannot supply the segment, in which case the log keeps all records that
   *     the source has not deleted
   */
  public Optional<String> add(RangeCheck part, int sourceId) throws IOException {
    BatchSource source = part.source();
    if (source == null) {
      return Optional.of("it runs an earlier release");
    }
    if (part.logStartOffset() > nextOffset && sharesStart(source, part.logStartOffset())) {
      boolean isAllDeleted = part.logStartOffset() >= range.endOffset();
      deleteBelow(isAllDeleted ? range.endOffset() : range.baseOffset());
      if (isAllDeleted) {
        nextOffset = range.endOffset();
        return Optional.empty();
      }
    }
    String obstacle = obstacleIn(part, source);
    if (obstacle != null) {
      return Optional.of(obstacle);
    }
    adoptRemovals(part, source);
    after = new LogEdit.SetCopied(after.copied().plus(range.endOffset(), sourceId)).applyTo(after);
    write(ByteBuffer.wrap(part.batches()));
    // A part omits a last batch that exceeds its size limit.
    nextOffset = part.batches().length > 0 ? writtenEndOffset : part.nextOffset();
    if (nextOffset >= range.endOffset()) {
      keepLastHeader();
      if (bytes == 0) {
        return Optional.of("it has compacted all of it away, and a sealed segment cannot be empty");
      }
      swapIn(source);
    }
    return Optional.empty();
  }

  /** Whether the source once had this log's records below its log start offset. */
  private boolean sharesStart(BatchSource source, long theirStartOffset) {
    int epoch = epochs.epochForOffset(theirStartOffset);
    return epoch != LeaderEpochs.NONE
        && epoch == LeaderEpochs.of(source.epochs()).epochForOffset(theirStartOffset);
  }

  /**
   * Deletes segments that the source has deleted, as any follower does, and the parts so far. The
   * oldest go first, so that a crash leaves no new hole.
   */
  private void deleteBelow(long offset) throws IOException {
    NavigableSet<Long> expected = SegmentMarkers.offsetsIn(dir.list(), SegmentMarkers.SEGMENT);
    expected.addAll(segments);
    for (long baseOffset : expected.headSet(offset)) {
      Segment.markDeleted(dir, baseOffset);
    }
    dir.sync();
    segments.headSet(offset).clear();
    bytes = 0;
    writtenEndOffset = range.baseOffset();
  }

  private @Nullable String obstacleIn(RangeCheck part, BatchSource source) {
    LeaderEpochs theirs = LeaderEpochs.of(source.epochs());
    if (part.logStartOffset() >= range.endOffset()
        || (part.logStartOffset() > nextOffset && followsRecords())) {
      return "it has deleted these offsets";
    }
    if (part.nextOffset() <= nextOffset || !sharesHistory(theirs, part.logStartOffset())) {
      return "the logs have diverged";
    }
    if (mayReviveRecords(source)) {
      return "one log has purged tombstones or markers that the other needs";
    }
    if ((part.batches().length == 0 && part.checksum() != 0)
        || bytes + part.batches().length > Integer.MAX_VALUE - BatchHeader.SIZE
        || range.endOffset() - 1 - range.baseOffset() > Integer.MAX_VALUE) {
      return "a batch or the range is too large";
    }
    return new StoredBatchRules(theirs, part.logStartOffset())
        .violationIn(ByteBuffer.wrap(part.batches()), writtenEndOffset, range.endOffset());
  }

  private boolean followsRecords() {
    return bytes > 0 || segments.lower(range.baseOffset()) != null;
  }

  /** Logs with the same epoch at an offset have the same history below it (KIP-101). */
  private boolean sharesHistory(LeaderEpochs theirs, long theirStartOffset) {
    CompactionMark mark = before.compaction().mark();
    return lastEpoch() != LeaderEpochs.NONE
        && lastEpoch() == theirs.epochForOffset(range.endOffset() - 1)
        && (mark.horizon() <= theirStartOffset
            || theirs.epochForOffset(mark.horizon() - 1) == mark.horizonEpoch());
  }

  private int lastEpoch() {
    return epochs.epochForOffset(range.endOffset() - 1);
  }

  private boolean mayReviveRecords(BatchSource source) {
    boolean revivesEarlier =
        followsRecords()
            && hasNewPurges(source)
            && !after.compaction().mayContinueAt(source.compaction());
    boolean revivesFetched =
        before.purged().endOffset() > range.endOffset()
            && !source.compaction().mayContinueAt(before.compaction());
    return revivesEarlier || revivesFetched;
  }

  private boolean hasNewPurges(BatchSource source) {
    return source.purged().endOffset() > nextOffset
        && (lastSource == null || !lastSource.purged().equals(source.purged()));
  }

  private void adoptRemovals(RangeCheck part, BatchSource source) {
    if (part.logStartOffset() > Math.max(nextOffset, after.logStartOffset())) {
      after = new LogEdit.SetStart(part.logStartOffset()).applyTo(after);
    }
    after = new LogEdit.ContinueCopy(source.compaction(), nextOffset).applyTo(after);
    if (hasNewPurges(source)) {
      long purgedEndOffset = Math.min(source.purged().endOffset(), range.endOffset());
      after =
          new LogEdit.Purge(purgedEndOffset, source.compaction().spentBelow(), nowMs)
              .applyTo(after);
    }
    lastSource = source;
  }

  /** Syncs each part, so that no single sync takes long. */
  private void write(ByteBuffer batches) throws IOException {
    try (LogFile file = dir.open(temporary, Directory.OpenMode.READ_WRITE)) {
      if (file.size() < bytes) {
        throw new IOException(file.path() + " was deleted or shortened");
      }
      file.truncate(bytes);
      file.write(batches.duplicate(), bytes);
      file.sync();
    }
    bytes += batches.limit();
    BatchHeader batch = new BatchHeader();
    for (int at = 0; at < batches.limit(); at += (int) batch.sizeInBytes()) {
      hasGaps |= batch.wrap(batches, at).baseOffset() > writtenEndOffset;
      writtenEndOffset = batch.lastOffset() + 1;
    }
  }

  /**
   * Ends the segment with the header of its old last batch, as the cleaner does, if the source has
   * removed that batch and the old file still has it.
   */
  private void keepLastHeader() throws IOException {
    if (writtenEndOffset == range.endOffset() || !dir.exists(range.fileName())) {
      return;
    }
    ByteBuffer tail;
    try (LogFile old = dir.open(range.fileName(), Directory.OpenMode.READ)) {
      tail = ByteBuffer.allocate((int) Math.min(old.size(), RangeScan.STEP_BYTES));
      old.read(tail, old.size() - tail.capacity());
    }
    BatchHeader batch = new BatchHeader();
    for (int at = tail.capacity() - BatchHeader.SIZE; at >= 0; at--) {
      if (batch.wrap(tail, at).sizeInBytes() == tail.capacity() - at
          && batch.baseOffset() >= writtenEndOffset
          && batch.lastOffsetDelta() >= 0
          && batch.lastOffset() == range.endOffset() - 1) {
        write(BatchFilter.emptyBatch(batch.baseOffset(), batch.lastOffset(), lastEpoch()));
        return;
      }
    }
  }

  private void swapIn(BatchSource source) throws IOException {
    ManifestFile.write(dir, after);
    if (hasGaps) {
      SegmentMarkers.create(dir, SegmentMarkers.SPARSE, range.baseOffset());
    }
    if (source.purged().endOffset() > range.baseOffset()
        || after.logStartOffset() > range.baseOffset()) {
      deleteSnapshots();
    }
    // Recovery rebuilds all indexes of a segment whose transaction index fails its checksum.
    for (long baseOffset : segmentsToReindex()) {
      TxnIndexChecksum.startRebuild(dir, baseOffset);
    }
    dir.rename(temporary, range.fileName());
    if (writtenEndOffset < range.endOffset()) {
      // After the rename, since it would hide that the old file is too short.
      SegmentMarkers.create(dir, SegmentMarkers.GAP, range.endOffset());
    }
    dir.sync();
  }

  /** They may list a transaction as open whose marker the new segment lacks. */
  private void deleteSnapshots() throws IOException {
    for (String name : dir.list()) {
      long offset = FileNames.offsetIn(name, FileNames.SNAPSHOT);
      if (offset >= 0 && offset < range.endOffset()) {
        dir.delete(name);
      }
    }
  }

  /** A less compacted source brings back aborted records, which later indexes may not cover. */
  private List<Long> segmentsToReindex() {
    CompactionState own = before.compaction();
    long removedBelow =
        Math.min(range.endOffset(), Math.max(own.mark().compactedBelow(), own.unmarkedBelow()));
    List<Long> offsets = new ArrayList<>(List.of(range.baseOffset()));
    if (Math.max(range.baseOffset(), after.compaction().cleanBelow()) < removedBelow) {
      offsets.addAll(
          segments.subSet(
              range.endOffset(),
              Math.max(range.endOffset(), Math.max(own.mark().horizon(), own.unmarkedBelow()))));
    }
    return offsets;
  }

  /** Frees the space of an unfinished replacement. */
  public void abandon() throws IOException {
    dir.delete(temporary);
  }
}
