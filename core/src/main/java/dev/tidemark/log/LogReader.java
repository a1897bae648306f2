package dev.tidemark.log;

import dev.tidemark.log.common.AbortedTxn;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import dev.tidemark.log.common.LogRead;
import dev.tidemark.log.common.TimestampedOffset;
import dev.tidemark.log.segment.BatchScanner;
import dev.tidemark.log.segment.OffsetSearch;
import dev.tidemark.log.segment.ReadEnd;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.log.segment.TimeIndex;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.protocol.batch.BatchRecords;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The read path of a log: finds batches by offset, records by timestamp, and aborted transactions.
 */
final class LogReader {
  private final LogState state;

  LogReader(LogState state) {
    this.state = state;
  }

  LogRead read(long startOffset, int maxBytes, boolean atLeastOneBatch, long endOffsetExclusive)
      throws LogOffsetOutOfRangeException, IOException {
    if (startOffset < state.logStartOffset || startOffset > state.logEndOffset) {
      throw new LogOffsetOutOfRangeException(
          state.id, startOffset, state.logStartOffset, state.logEndOffset);
    }
    long end = Math.min(endOffsetExclusive, state.logEndOffset);
    if (startOffset >= end || (maxBytes <= 0 && !atLeastOneBatch)) {
      return emptyRead(startOffset);
    }
    int index = Math.max(0, state.segments.floor(startOffset));
    int position = position(index, startOffset);
    while (position == state.segments.get(index).size() && index + 1 < state.segments.count()) {
      index++;
      position = 0;
    }
    return readFrom(index, position, startOffset, maxBytes, atLeastOneBatch, end);
  }

  private LogRead readFrom(
      int index, int position, long startOffset, int maxBytes, boolean atLeastOne, long end)
      throws IOException {
    Segment segment = state.segments.get(index);
    long segmentEnd = state.segments.endOffset(index, state.logEndOffset);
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
    int length = limit - position;
    return new LogRead(
        segment.file().slice(position, length),
        length,
        startOffset,
        nextOffset,
        state.logStartOffset,
        state.logEndOffset);
  }

  private LogRead emptyRead(long startOffset) {
    return new LogRead(null, 0, startOffset, startOffset, state.logStartOffset, state.logEndOffset);
  }

  private int position(int index, long offset) throws IOException {
    Segment segment = state.segments.get(index);
    if (offset >= state.logEndOffset && index == state.segments.count() - 1) {
      return segment.size();
    }
    int cached = state.positions().get(offset, segment.baseOffset());
    return cached >= 0 ? cached : segment.checkedPositionOf(offset);
  }

  /**
   * Checks the base offset of the batch at a cached position. An index lookup compares a batch's
   * base offset with those of its neighbors, but a hit in the position cache skips that check.
   */
  void checkBaseOffset(long offset) throws IOException {
    if (offset < state.logStartOffset || offset >= state.logEndOffset) {
      return;
    }
    Segment segment = state.segments.get(Math.max(0, state.segments.floor(offset)));
    int cached = state.positions().get(offset, segment.baseOffset());
    if (cached >= 0) {
      BatchScanner scanner = segment.shortScan(cached);
      if (scanner.next() && scanner.header().baseOffset() != offset) {
        throw OffsetSearch.outOfOrder(segment, cached);
      }
    }
  }

  long bytesBelow(long offset) throws IOException {
    if (offset >= state.logEndOffset) {
      return state.segments.sizeInBytes();
    }
    int last = Math.max(0, state.segments.floor(offset));
    long bytes = position(last, offset);
    for (int i = 0; i < last; i++) {
      bytes += state.segments.get(i).size();
    }
    return bytes;
  }

  @Nullable TimestampedOffset offsetForTimestamp(long timestampMs, long endOffsetExclusive)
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
    BatchScanner scanner = segment.shortScan(segment.positionBeforeTime(timestampMs));
    long nextOffset = segment.baseOffset();
    while (scanner.next()) {
      int position = (int) scanner.position();
      nextOffset = requireInOrder(index, scanner, nextOffset);
      TimestampedOffset found = inBatch(scanner, timestampMs);
      if (!scanner.crcMatches()) {
        throw OffsetSearch.wrongCrc(segment, position);
      }
      if (found != null) {
        if (segment.checkedPositionOf(found.offset()) != position) {
          throw OffsetSearch.outOfOrder(segment, position);
        }
        return found;
      }
    }
    segment.requireScannedToEnd(scanner);
    return null;
  }

  /** Checks the offsets of the scanner's batch, and returns the offset after it. */
  private long requireInOrder(int index, BatchScanner scanner, long minBaseOffset)
      throws CorruptLogException {
    BatchHeader batch = scanner.header();
    if (batch.baseOffset() < minBaseOffset
        || batch.lastOffset() >= state.segments.endOffset(index, state.logEndOffset)) {
      throw OffsetSearch.outOfOrder(state.segments.get(index), (int) scanner.position());
    }
    return batch.lastOffset() + 1;
  }

  private @Nullable TimestampedOffset inBatch(BatchScanner scanner, long timestampMs)
      throws IOException {
    BatchHeader batch = scanner.header();
    if (batch.maxTimestampMs() < timestampMs || batch.lastOffset() < state.logStartOffset) {
      return null;
    }
    scanner.loadBatch();
    BatchRecords.TimestampAndOffset found =
        BatchRecords.firstAtOrAfter(
            scanner.buffer(), batch.position(), timestampMs, state.logStartOffset);
    return found == null
        ? null
        : new TimestampedOffset(found.timestampMs(), found.offset(), batch.leaderEpoch());
  }

  @Nullable TimestampedOffset maxTimestamp(long endOffsetExclusive) throws IOException {
    TimestampedOffset found = maxTimestamp(endOffsetExclusive, true);
    // Retries with a scan, since a segment's max timestamp may come from a batch that compaction
    // has emptied.
    return found != null ? found : maxTimestamp(endOffsetExclusive, false);
  }

  private @Nullable TimestampedOffset maxTimestamp(long endOffsetExclusive, boolean usesIndexes)
      throws IOException {
    long maxTimestampMs = TimeIndex.NO_TIMESTAMP;
    for (int i = Math.max(0, state.segments.floor(state.logStartOffset));
        i < state.segments.count() && state.segments.get(i).baseOffset() < endOffsetExclusive;
        i++) {
      Segment segment = state.segments.get(i);
      boolean whole =
          state.logStartOffset <= segment.baseOffset()
              && state.segments.endOffset(i, state.logEndOffset) <= endOffsetExclusive;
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
    BatchScanner scanner = segment.longScan(segment.checkedPositionOf(state.logStartOffset));
    long nextOffset = segment.baseOffset();
    while (scanner.next()) {
      nextOffset = requireInOrder(index, scanner, nextOffset);
      if (nextOffset > endOffsetExclusive) {
        if (scanner.next()) { // no CRC covers the base offset, so only its successor confirms it
          long unused = requireInOrder(index, scanner, nextOffset);
        }
        return maxTimestampMs;
      }
      if (!scanner.crcMatches()) {
        throw OffsetSearch.wrongCrc(segment, (int) scanner.position());
      }
      BatchHeader batch = scanner.header();
      if (batch.baseOffset() < state.logStartOffset) {
        maxTimestampMs = Math.max(maxTimestampMs, maxTimestampFromLogStart(scanner));
      } else if (batch.recordCount() > 0) {
        maxTimestampMs = Math.max(maxTimestampMs, batch.maxTimestampMs());
      }
    }
    segment.requireScannedToEnd(scanner);
    return maxTimestampMs;
  }

  /**
   * The max timestamp among the batch's records at or above the log start offset. Uses a binary
   * search, so that a batch of any size is read at most 64 times.
   */
  private long maxTimestampFromLogStart(BatchScanner scanner) throws IOException {
    long low = TimeIndex.NO_TIMESTAMP;
    long high = scanner.header().maxTimestampMs();
    for (long probe = high; low < high; probe = high - ((high - low - 1) >>> 1)) {
      TimestampedOffset found = inBatch(scanner, probe);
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
