package dev.tidemark.server.dashboard;

import dev.tidemark.server.dashboard.BrokerCalls.Peer;
import dev.tidemark.server.records.SchemaDecoding;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Reads one partition toward one end, a slice of a batch at a time.
 *
 * <p>Fetch only reads forward. A backward scan therefore guesses how many offsets fit in a
 * response, and corrects the guess: down for large records, and up for compaction's gaps.
 */
final class PartitionScan {
  private static final int GROWTH = 4;

  private final TopicPartition partition;
  private final long goalOffset;
  private final boolean isBackward;
  private final int sliceOffsets;
  private final int fetchBytes;
  private final @Nullable SchemaDecoding decoding;

  /** The unread batches of the last response, in the scan's order. */
  private final Deque<FetchedBatches.Batch> batches = new ArrayDeque<>();

  /** The position after those batches. */
  private long fetchedOffset;

  private long position;
  private long spanOffsets;

  /** Reads the offsets between {@code position} and {@code goalOffset}, without the larger one. */
  PartitionScan(
      TopicPartition partition,
      long position,
      long goalOffset,
      int sliceOffsets,
      int fetchBytes,
      @Nullable SchemaDecoding decoding) {
    this.decoding = decoding;
    this.partition = partition;
    this.position = position;
    this.goalOffset = goalOffset;
    this.isBackward = goalOffset < position;
    this.sliceOffsets = sliceOffsets;
    this.spanOffsets = sliceOffsets;
    this.fetchBytes = fetchBytes;
  }

  /** The boundary between the offsets that were read and the others. */
  long position() {
    return position;
  }

  boolean isDone() {
    return position == goalOffset;
  }

  /** Whether {@link #next} needs no request. */
  boolean hasFetched() {
    return !batches.isEmpty();
  }

  /** Moves the position, and returns the records that it has passed, which may be none. */
  List<ShownRecord> next(Peer leader) throws IOException {
    if (batches.isEmpty() && isBackward) {
      fetchBackward(leader);
    } else if (batches.isEmpty()) {
      fetchForward(leader);
    }
    List<ShownRecord> records = batches.isEmpty() ? List.of() : slice(batches.element());
    if (batches.isEmpty()) {
      position = fetchedOffset;
    }
    return records;
  }

  private void fetchForward(Peer leader) throws IOException {
    FetchedBatches fetched = FetchedBatches.from(leader, partition, position, fetchBytes);
    fetched.batches().stream().filter(this::isAhead).forEach(batches::addLast);
    fetchedOffset =
        fetched.nextOffset() <= position ? goalOffset : Math.min(goalOffset, fetched.nextOffset());
  }

  private void fetchBackward(Peer leader) throws IOException {
    long from = Math.max(goalOffset, position - spanOffsets);
    FetchedBatches fetched = FetchedBatches.from(leader, partition, from, fetchBytes);
    // The response must reach the position. From the second round on, the distance at least halves.
    while (fetched.nextOffset() > from && fetched.nextOffset() < position) {
      from = Math.max(fetched.nextOffset(), position - (fetched.nextOffset() - from));
      fetched = FetchedBatches.from(leader, partition, from, fetchBytes);
    }
    fetched.batches().stream().filter(this::isAhead).forEach(batches::addFirst);
    int bytes = batches.stream().mapToInt(batch -> batch.bytes().remaining()).sum();
    spanOffsets = (position - from) * (bytes < fetchBytes / GROWTH ? GROWTH : 1);
    long firstOffset = batches.isEmpty() ? from : batches.getLast().baseOffset();
    fetchedOffset = Math.max(goalOffset, Math.min(from, firstOffset));
  }

  private boolean isAhead(FetchedBatches.Batch batch) {
    return batch.hasRecords()
        && batch.nextOffset() > Math.min(position, goalOffset)
        && batch.baseOffset() < Math.max(position, goalOffset);
  }

  private List<ShownRecord> slice(FetchedBatches.Batch batch) {
    long start = Math.max(batch.baseOffset(), Math.min(position, goalOffset));
    long end = Math.min(batch.nextOffset(), Math.max(position, goalOffset));
    BatchSlice slice;
    if (isBackward) {
      position = Math.max(start, end - sliceOffsets);
      slice = read(batch, position, end);
      while (slice.endOffset() < end) { // as in fetchBackward
        position = Math.max(slice.endOffset(), end - (slice.endOffset() - position));
        slice = read(batch, position, end);
      }
      Collections.reverse(slice.records());
    } else {
      slice = read(batch, start, Math.min(end, start + sliceOffsets));
      position = slice.endOffset();
    }
    if (position == (isBackward ? start : end)) {
      batches.remove();
    }
    return slice.records();
  }

  private BatchSlice read(FetchedBatches.Batch batch, long startOffset, long endOffset) {
    return BatchSlice.of(batch, partition.partition(), startOffset, endOffset, decoding);
  }
}
