package dev.tidemark.share;

import dev.tidemark.env.Probe;
import dev.tidemark.log.Prefetch;
import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import dev.tidemark.log.common.LogRead;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.share.GroupBudget.Holder;
import dev.tidemark.tier.ClientLog;
import dev.tidemark.tier.HistoryException;
import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;
import kafka.server.share.ShardSharePartition;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/** Reads the records that a share partition delivers next, and locks them. */
final class ShareReader {
  /** Bounds the event that passes over aborted or missing records. */
  private static final int MAX_STEPS = 4;

  private final PartitionEvents events;
  private final Supplier<Holder> holder;
  private final PartitionLeader leader;
  private final ShardSharePartition state;
  private final Runnable onLoaded;
  private int prefetchRounds;
  private boolean prefetching;

  // The last read that yielded nothing. Repeating it would keep a waiting fetch busy.
  private long fruitlessOffset = -1;
  private long fruitlessEnd = -1;

  /** {@code onLoaded} is called when a read no longer has to wait for the disk. */
  ShareReader(
      PartitionEvents events,
      Supplier<Holder> holder,
      PartitionLeader leader,
      ShardSharePartition state,
      Runnable onLoaded) {
    this.events = events;
    this.holder = holder;
    this.leader = leader;
    this.state = state;
    this.onLoaded = onLoaded;
  }

  /** Makes the next {@link #acquire} read again, whatever the last one found. */
  void onStateChanged() {
    fruitlessOffset = -1;
  }

  private long endOffset(ShareSettings settings) {
    return settings.readCommitted() ? leader.lastStableOffset() : leader.highWatermark();
  }

  /** The offset at which a read is worthwhile now, or -1. */
  private long readableOffset(ShareSettings settings) {
    long offset = prefetching ? -1 : state.nextOffset();
    long end = endOffset(settings);
    if (offset < 0 || offset >= end || (offset == fruitlessOffset && end == fruitlessEnd)) {
      return -1;
    }
    return !state.isInFlight(offset) && events.context().stats().hasTooManyInFlight(holder.get())
        ? -1
        : offset;
  }

  /** Whether only other partitions' records in flight keep this one from delivering. */
  boolean waitsForHeap(ShareSettings settings) {
    return events.context().stats().hasTooManyInFlight(holder.get())
        && state.inFlightCount() == 0
        && state.nextOffset() < endOffset(settings);
  }

  boolean isReady(ShareSettings settings) {
    return readableOffset(settings) >= 0;
  }

  /** Like {@link #isReady}, but also while the records are on their way from a disk or bucket. */
  boolean hasRecords(ShareSettings settings) {
    return prefetching || isReady(settings);
  }

  long availableBytes(ShareSettings settings) {
    long offset = readableOffset(settings);
    try {
      if (offset >= 0 && log().isHistory(offset)) {
        return Integer.MAX_VALUE;
      }
      return offset < 0
          ? 0
          : Math.max(1, leader.log().lookups().bytesBetween(offset, endOffset(settings)));
    } catch (IOException e) {
      return Integer.MAX_VALUE; // ends the wait, and the read reports the error
    }
  }

  /** Returns null if no record could be locked. */
  @Nullable PartitionData acquire(Acquisition wanted)
      throws IOException, LogOffsetOutOfRangeException {
    for (int step = 0; step < MAX_STEPS; step++) {
      long offset = readableOffset(wanted.settings());
      long end = endOffset(wanted.settings());
      if (offset < 0) {
        return null;
      }
      if (offset < log().startOffset()) {
        Probe.SHARE_RECORDS_DELETED.reached();
        boolean _ = state.skip(offset, log().startOffset());
      } else if (startPrefetch(offset, wanted.maxBytes(), end)) {
        return null;
      } else {
        PartitionData acquired;
        try {
          acquired = acquireAt(offset, end, wanted);
        } catch (HistoryException e) {
          Runnable _ = e.whenWorthRetrying(this::onPrefetched);
          prefetching = true; // also after a failure, since the store may be down for long
          return null;
        }
        if (acquired != null) {
          return acquired;
        }
      }
      if (state.nextOffset() == offset) {
        fruitlessOffset = wanted.mayExceed() ? offset : -1;
        fruitlessEnd = end;
        return null;
      }
    }
    return null;
  }

  private ClientLog log() {
    return events.context().partitions().clientLog(leader);
  }

  private void onPrefetched() {
    events.run(() -> {
      prefetching = false;
      onLoaded.run();
    });
  }

  private boolean startPrefetch(long offset, int maxBytes, long end) {
    if (prefetchRounds < Prefetch.MAX_ROUNDS) {
      Prefetch prefetch =
          Prefetch.plan(maxBytes, reads -> reads.add(leader.log(), offset, maxBytes, end));
      if (!prefetch.isEmpty()) {
        prefetchRounds++;
        prefetching = true;
        prefetch.start(events.context().shard().background(), this::onPrefetched);
        return true;
      }
    }
    prefetchRounds = 0;
    return false;
  }

  private @Nullable PartitionData acquireAt(long offset, long end, Acquisition wanted)
      throws IOException, LogOffsetOutOfRangeException {
    int maxRecords = Math.min(wanted.maxRecords(), wanted.settings().maxLocks());
    LogRead read = read(offset, maxRecords, end, wanted);
    if (read.isEmpty()) {
      return null;
    }
    MemoryRecords records = MemoryRecords.readableRecords(log().verifiedBatches(read));
    List<AbortedTransaction> aborted =
        wanted.settings().readCommitted() ? abortedIn(read) : List.of();
    RecordBatch first = records.firstBatch();
    boolean mayAcquire = true;
    if (first.baseOffset() > offset) {
      mayAcquire = state.skip(offset, first.baseOffset());
    } else if (first.baseOffset() < state.startOffset() && state.startsAborted(records, aborted)) {
      mayAcquire = state.skip(state.startOffset(), first.nextOffset()); // Kafka's class would throw
    }
    if (!mayAcquire || state.nextOffset() != offset) {
      return null;
    }
    PartitionData acquired =
        state.acquire(
            wanted.member(),
            wanted.mode(),
            wanted.batchSize(),
            maxRecords,
            offset,
            records,
            aborted);
    if (acquired.acquiredRecords().isEmpty()) {
      state.advance();
      return null;
    }
    leader.countFetch(true, acquired.records().sizeInBytes());
    return acquired;
  }

  /** Reads no further than the batch with the last wanted offset, since all of it is copied. */
  private LogRead read(long offset, int maxRecords, long end, Acquisition wanted)
      throws IOException, LogOffsetOutOfRangeException {
    ClientLog log = log();
    long limit = Math.min(end, offset + maxRecords);
    if (limit < end && log.isHistory(offset)) {
      // A look at the next batch would need a download, which may evict this one.
      LogRead whole = log.read(offset, wanted.maxBytes(), wanted.mayExceed(), limit);
      return whole.isEmpty() && wanted.mayExceed() ? log.read(offset, 1, true, end) : whole;
    }
    if (limit < end) {
      long reached = nextOffsetOf(log.read(offset, wanted.maxBytes(), false, limit));
      limit = nextOffsetOf(log.read(Math.min(reached, limit - 1), 1, true, end));
    }
    return log.read(offset, wanted.maxBytes(), wanted.mayExceed(), limit);
  }

  private static long nextOffsetOf(LogRead read) {
    if (read.slice() != null) {
      read.slice().release();
    }
    return read.nextOffset();
  }

  private List<AbortedTransaction> abortedIn(LogRead read) throws IOException {
    return log().abortedTransactions(read.startOffset(), read.nextOffset()).stream()
        .map(one ->
            new AbortedTransaction()
                .setProducerId(one.producerId())
                .setFirstOffset(one.firstOffset()))
        .toList();
  }
}
