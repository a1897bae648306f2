package dev.tidemark.log;

import dev.tidemark.env.FileSlice;
import dev.tidemark.env.JoinedSlices;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.common.AbortedTxn;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import dev.tidemark.log.common.LogRead;
import dev.tidemark.log.common.LogRead.Batches;
import dev.tidemark.log.common.TimestampedOffset;
import dev.tidemark.log.segment.BatchCursor;
import dev.tidemark.log.segment.BatchScanner;
import dev.tidemark.log.segment.EmptyBatches;
import dev.tidemark.log.segment.OffsetSearch;
import dev.tidemark.log.segment.ReadEnd;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.log.segment.TimeIndex;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.protocol.batch.BatchRecords;
import dev.tidemark.shard.Failures;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The read path of a log: finds batches by offset, records by timestamp, and aborted transactions.
 */
public final class LogReader {
  private final LogState state;

  /** Is notified if a lookup by offset fails. Null if the caller handles that, as for a view. */
  private final @Nullable LogStatus status;

  LogReader(LogState state) {
    this(state, null);
  }

  LogReader(LogState state, @Nullable LogStatus status) {
    this.state = state;
    this.status = status;
  }

  LogRead read(long startOffset, int maxBytes, boolean atLeastOneBatch, long endOffsetExclusive)
      throws LogOffsetOutOfRangeException, IOException {
    return read(startOffset, maxBytes, atLeastOneBatch, endOffsetExclusive, Batches.AS_STORED);
  }

  LogRead read(
      long startOffset,
      int maxBytes,
      boolean atLeastOneBatch,
      long endOffsetExclusive,
      Batches wanted)
      throws LogOffsetOutOfRangeException, IOException {
    if (startOffset < state.logStartOffset() || startOffset > state.logEndOffset()) {
      throw new LogOffsetOutOfRangeException(
          state.id, startOffset, state.logStartOffset(), state.logEndOffset());
    }
    long end = Math.min(endOffsetExclusive, state.logEndOffset());
    if (startOffset >= end || (maxBytes <= 0 && !atLeastOneBatch)) {
      return emptyRead(startOffset);
    }
    int index = Math.max(0, state.segments.floor(startOffset));
    int position = position(index, startOffset);
    while (position == state.segments.get(index).size() && index + 1 < state.segments.count()) {
      index++;
      position = 0;
    }
    return readFrom(index, position, startOffset, maxBytes, atLeastOneBatch, end, wanted);
  }

  private LogRead readFrom(
      int index,
      int position,
      long startOffset,
      int maxBytes,
      boolean atLeastOne,
      long end,
      Batches wanted)
      throws IOException {
    Segment segment = state.segments.get(index);
    long segmentEnd = state.segments.endOffset(index, state.logEndOffset());
    int limit = segmentEnd <= end ? segment.size() : position(index, end);
    if (position >= limit) {
      return emptyRead(startOffset);
    }
    long nextOffset = Math.min(segmentEnd, end);
    if (maxBytes < limit - position) {
      ReadEnd readEnd = ReadEnd.find(segment, position, startOffset, maxBytes, atLeastOne);
      limit = readEnd.position();
      if (limit == position) {
        return emptyRead(startOffset);
      }
      nextOffset = Math.min(nextOffset, readEnd.nextOffset());
      if (readEnd.isBatchStart()) {
        state.positions().put(readEnd.nextOffset(), segment.baseOffset(), limit);
      }
    }
    if (index < state.segments.count() - 1) {
      // The slice is sent unread, so nothing else would detect a short file.
      segment.requireFileSize(segment.file().size());
    }
    FileSlice slice;
    if (wanted == Batches.AS_STORED || segment.emptyBatches().areAbsentFrom(position)) {
      slice = segment.file().slice(position, limit - position);
    } else {
      EmptyBatches.Found found = segment.emptyBatches().runsIn(segment.file(), position, limit);
      if (found.end() < limit) {
        int bytes = found.end() - position;
        nextOffset = ReadEnd.find(segment, position, startOffset, bytes, true).nextOffset();
      }
      slice = sliceOf(segment.file(), found.runs());
    }
    return new LogRead(
        slice,
        slice == null ? 0 : slice.length(),
        startOffset,
        nextOffset,
        state.logStartOffset(),
        state.logEndOffset());
  }

  private static @Nullable FileSlice sliceOf(LogFile file, List<EmptyBatches.Run> runs)
      throws IOException {
    List<FileSlice> pieces = new ArrayList<>(runs.size());
    Failures.runOrUndo(
        () -> {
          for (EmptyBatches.Run run : runs) {
            pieces.add(file.slice(run.start(), run.end() - run.start()));
          }
        },
        () -> pieces.forEach(FileSlice::release));
    return pieces.isEmpty() ? null : JoinedSlices.of(pieces);
  }

  private LogRead emptyRead(long startOffset) {
    return new LogRead(
        null, 0, startOffset, startOffset, state.logStartOffset(), state.logEndOffset());
  }

  private int position(int index, long offset) throws IOException {
    Segment segment = state.segments.get(index);
    if (offset >= state.logEndOffset() && index == state.segments.count() - 1) {
      return segment.size();
    }
    int cached = state.positions().get(offset, segment.baseOffset());
    return cached >= 0 ? cached : segment.checkedPositionOf(offset);
  }

  /**
   * Throws if the first batch of a read at {@code startOffset} has a damaged base offset. Call
   * before reading for a client that cannot detect such damage itself.
   */
  public void checkBaseOffset(long startOffset) throws IOException {
    try {
      checkCachedPosition(startOffset);
    } catch (IOException e) {
      throw readFailed(e);
    }
  }

  /** The size of the batches between two batch boundaries, not counting deleted ones. */
  public long bytesBetween(long startOffset, long endOffsetExclusive) throws IOException {
    try {
      return bytesBelow(endOffsetExclusive) - bytesBelow(startOffset);
    } catch (IOException e) {
      throw readFailed(e);
    }
  }

  private IOException readFailed(IOException cause) {
    return status == null ? cause : status.readFailed(cause);
  }

  /**
   * Checks the base offset of the batch at a cached position. An index lookup compares a batch's
   * base offset with those of its neighbors, but a hit in the position cache skips that check.
   */
  private void checkCachedPosition(long offset) throws IOException {
    if (offset < state.logStartOffset() || offset >= state.logEndOffset()) {
      return;
    }
    Segment segment = state.segments.get(Math.max(0, state.segments.floor(offset)));
    int cached = state.positions().get(offset, segment.baseOffset());
    if (cached >= 0) {
      BatchCursor cursor = segment.cursor(cached);
      if (cursor.next() && cursor.header().baseOffset() != offset) {
        throw OffsetSearch.outOfOrder(segment, cached);
      }
    }
  }

  private long bytesBelow(long offset) throws IOException {
    if (offset >= state.logEndOffset()) {
      return state.segments.sizeInBytes();
    }
    int last = Math.max(0, state.segments.floor(offset));
    long bytes = position(last, offset);
    for (int i = 0; i < last; i++) {
      bytes += state.segments.get(i).size();
    }
    return bytes;
  }

  /** The first record below the end offset with at least this timestamp, or null. */
  public @Nullable TimestampedOffset offsetForTimestamp(long timestampMs, long endOffsetExclusive)
      throws IOException {
    for (int i = 0; i < state.segments.count(); i++) {
      Segment segment = state.segments.get(i);
      if (segment.baseOffset() >= endOffsetExclusive) {
        return null;
      }
      if (segment.maxTimestampMs() >= timestampMs) {
        TimestampedOffset found = inSegment(i, timestampMs);
        if (found != null) {
          return found.offset() < endOffsetExclusive ? found : null;
        }
      }
    }
    return null;
  }

  /** Verifies every batch on the way, since a wrong result makes a consumer skip records. */
  private @Nullable TimestampedOffset inSegment(int index, long timestampMs) throws IOException {
    Segment segment = state.segments.get(index);
    BatchCursor cursor =
        segment
            .cursor(segment.positionBeforeTime(timestampMs))
            .below(state.segments.endOffset(index, state.logEndOffset()));
    while (cursor.next()) {
      cursor.requireCrc();
      TimestampedOffset found = inBatch(cursor, timestampMs);
      if (found != null) {
        OffsetSearch.requireAt(segment, found.offset(), (int) cursor.position());
        return found;
      }
    }
    return null;
  }

  private @Nullable TimestampedOffset inBatch(BatchCursor cursor, long timestampMs)
      throws IOException {
    BatchHeader batch = cursor.header();
    if (batch.maxTimestampMs() < timestampMs || batch.lastOffset() < state.logStartOffset()) {
      return null;
    }
    cursor.loadBatch();
    BatchRecords.TimestampAndOffset found =
        BatchRecords.firstAtOrAfter(
            cursor.buffer(), batch.position(), timestampMs, state.logStartOffset());
    return found == null
        ? null
        : new TimestampedOffset(found.timestampMs(), found.offset(), batch.leaderEpoch());
  }

  /** The first record with the largest timestamp below the end offset (KIP-734), or null. */
  public @Nullable TimestampedOffset maxTimestamp(long endOffsetExclusive) throws IOException {
    TimestampedOffset found = maxTimestamp(endOffsetExclusive, true);
    // Retries with a scan, since a segment's max timestamp may come from a batch that compaction
    // has emptied.
    return found != null ? found : maxTimestamp(endOffsetExclusive, false);
  }

  private @Nullable TimestampedOffset maxTimestamp(long endOffsetExclusive, boolean usesIndexes)
      throws IOException {
    long maxTimestampMs = TimeIndex.NO_TIMESTAMP;
    for (int i = Math.max(0, state.segments.floor(state.logStartOffset()));
        i < state.segments.count() && state.segments.get(i).baseOffset() < endOffsetExclusive;
        i++) {
      Segment segment = state.segments.get(i);
      boolean whole =
          state.logStartOffset() <= segment.baseOffset()
              && state.segments.endOffset(i, state.logEndOffset()) <= endOffsetExclusive;
      maxTimestampMs =
          Math.max(
              maxTimestampMs,
              whole && usesIndexes
                  ? segment.maxTimestampMs()
                  : scanMaxTimestamp(i, endOffsetExclusive));
    }
    return maxTimestampMs == TimeIndex.NO_TIMESTAMP
        ? null
        : offsetForTimestamp(maxTimestampMs, endOffsetExclusive);
  }

  private long scanMaxTimestamp(int index, long endOffsetExclusive) throws IOException {
    Segment segment = state.segments.get(index);
    long maxTimestampMs = TimeIndex.NO_TIMESTAMP;
    BatchCursor cursor =
        segment
            .cursor(segment.checkedPositionOf(state.logStartOffset()), BatchScanner.LONG_SCAN_BYTES)
            .below(state.segments.endOffset(index, state.logEndOffset()));
    while (cursor.next()) {
      if (cursor.nextOffset() > endOffsetExclusive) {
        cursor.confirm();
        break;
      }
      cursor.requireCrc();
      BatchHeader batch = cursor.header();
      if (batch.baseOffset() < state.logStartOffset()) {
        maxTimestampMs = Math.max(maxTimestampMs, maxTimestampFromLogStart(cursor));
      } else if (batch.recordCount() > 0) {
        maxTimestampMs = Math.max(maxTimestampMs, batch.maxTimestampMs());
      }
    }
    return maxTimestampMs;
  }

  /**
   * The max timestamp among the batch's records at or above the log start offset. Uses a binary
   * search, so that a batch of any size is read at most 64 times.
   */
  private long maxTimestampFromLogStart(BatchCursor cursor) throws IOException {
    long low = TimeIndex.NO_TIMESTAMP;
    long high = cursor.header().maxTimestampMs();
    for (long probe = high; low < high; probe = high - ((high - low - 1) >>> 1)) {
      TimestampedOffset found = inBatch(cursor, probe);
      if (found == null) {
        high = probe - 1;
      } else {
        low = found.timestampMs();
      }
    }
    return low;
  }

  List<AbortedTxn> abortedTransactions(long startOffset, long endOffsetExclusive)
      throws IOException {
    List<AbortedTxn> found = new ArrayList<>();
    for (int i = Math.max(0, state.segments.floor(startOffset)); i < state.segments.count(); i++) {
      try {
        if (state.segments.get(i).txnIndex().collect(startOffset, endOffsetExclusive, found)) {
          break;
        }
      } catch (CorruptLogException e) {
        state.onTxnIndexDamaged(state.segments.get(i));
        throw e;
      }
    }
    found.sort(Comparator.comparingLong(AbortedTxn::firstOffset));
    return found;
  }
}
