package dev.tidemark.log;

import dev.tidemark.env.Shortage;
import dev.tidemark.log.RangeDigest.Status;
import dev.tidemark.log.cleaner.CleanedTransactions;
import dev.tidemark.log.common.AbortedTxn;
import dev.tidemark.log.manifest.CompactionState;
import dev.tidemark.log.producer.ProducerEntry;
import dev.tidemark.log.segment.BatchCursor;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.log.segment.StoredBatchRules;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.protocol.batch.BatchRecords;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Computes a {@link RangeDigest} in bounded background steps while the log keeps changing. A batch
 * belongs to the range that contains its last offset, which compaction never changes.
 */
public final class DigestScan {
  private static final int STEP_BYTES = 4 << 20;

  /**
   * For batches of at least this size, reading each header separately is cheaper than reading the
   * whole segment.
   */
  private static final int SKIP_BYTES = 4 << 10;

  private static final int BUFFER_BYTES = 64 << 10;
  private static final long GOLDEN = 0x9E3779B97F4A7C15L;

  private final LogView view;
  private final DigestQuery query;
  private final long[] sums;
  private final RecordSums records;
  private boolean isCompacting;
  private final long logStartOffset;
  private final long sumEndOffset;
  private long scanEndOffset;
  private @Nullable CleanedTransactions transactions;
  private int segmentIndex = -1;
  private int position;
  private long nextOffset;
  private long firstOffset;
  private long bytesRead;
  private int batchesLeft;
  private boolean skipsRecords = true;
  private boolean isCompacted;
  private boolean hasHole;
  private boolean isRewritten;
  private boolean isIndexWrong;
  private long checkedMarkerOffset;

  /**
   * The producer whose next transaction marker is to be checked against the transaction index; -1
   * for none.
   */
  private long awaitedProducerId = -1;

  private boolean isAwaitedAborted;

  /**
   * Call on the log's shard. Does no I/O. Records that are missing at or above {@code
   * expectedStartOffset} count as a hole, not as deleted.
   */
  public DigestScan(PartitionLog log, long expectedStartOffset, DigestQuery query) {
    this.logStartOffset = expectedStartOffset;
    this.view = log.view();
    this.query = query;
    this.sums = new long[query.parts()];
    this.records = new RecordSums(query, sums);
    this.sumEndOffset = query.endOffset();
    this.scanEndOffset = sumEndOffset;
    this.nextOffset = query.startOffset();
    this.firstOffset = query.endOffset();
    if (query.kind() == DigestQuery.Kind.RECORDS) {
      checkMark(log);
    }
  }

  private void checkMark(PartitionLog log) {
    CompactionState state = log.compaction().loaded();
    long compactedBelow = state.mark().compactedBelow();
    isRewritten = state.unmarkedBelow() > Math.max(compactedBelow, query.startOffset());
    // A log that has missed a transaction's marker can never apply the mark, and must not wait for
    // it.
    OptionalLong unended =
        log.producers().entries().stream()
            .mapToLong(ProducerEntry::currentTxnFirstOffset)
            .filter(offset ->
                offset >= query.startOffset()
                    && offset < compactedBelow
                    && log.logEndOffset() >= state.mark().horizon())
            .min();
    if (unended.isPresent() && unended.getAsLong() < query.endOffset()) {
      sums[query.partOf(unended.getAsLong())]++;
    }
    boolean isPending =
        unended.isEmpty() && Math.max(state.cleanBelow(), logStartOffset) < compactedBelow;
    // A reverted policy leaves each replica wherever its cleaner was.
    boolean isCanceled = isPending && !log.config().compact();
    isRewritten |= isCanceled && query.startOffset() < compactedBelow;
    isCompacting = compactedBelow != query.compactedBelow() || (isPending && !isCanceled);
  }

  /** Call on the log's shard after each step. False if the result must be discarded. */
  public boolean isCurrent() {
    return view.isCurrent();
  }

  /**
   * Starts to rebuild an index that this scan has found to contradict a marker, and returns whether
   * it did. Call on the shard, if the scan is current.
   */
  public boolean repairIndex(PartitionLog log) {
    LogState state = log.state();
    // A contradiction that rebuilds do not end must be reported.
    boolean rebuilds = isIndexWrong && state.txnIndexRebuilds() < state.segments.count();
    if (rebuilds) {
      state.onTxnIndexDamaged(state.segments.get(state.segments.floor(checkedMarkerOffset)));
    }
    return rebuilds;
  }

  /** Blocks, and reads at most {@code maxBatches}. Empty if another step must follow. */
  public Optional<RangeDigest> step(int maxBatches) {
    batchesLeft = maxBatches;
    Optional<RangeDigest> result = view.read(this::step);
    return Objects.requireNonNullElse(result, Optional.of(RangeDigest.of(Status.UNAVAILABLE)));
  }

  private Optional<RangeDigest> step(LogState log) {
    if (query.startOffset() < logStartOffset) {
      return Optional.of(RangeDigest.of(Status.DELETED, logStartOffset, -1));
    }
    if (query.horizon() > log.logEndOffset()) {
      return Optional.of(RangeDigest.of(Status.UNAVAILABLE));
    }
    if (isCompacting) {
      return Optional.of(RangeDigest.of(Status.COMPACTING));
    }
    try {
      scan(log, bytesRead + STEP_BYTES);
    } catch (IOException e) {
      Status status =
          Shortage.FILE_DESCRIPTORS.matches(e.getMessage()) ? Status.UNAVAILABLE : Status.DAMAGED;
      return Optional.of(RangeDigest.of(status, logStartOffset, nextOffset));
    }

    return nextOffset < scanEndOffset ? Optional.empty() : Optional.of(result(log));
  }

  private void scan(LogState log, long maxBytesRead) throws IOException {
    if (segmentIndex < 0) {
      segmentIndex = Math.max(0, log.segments.floor(nextOffset));
      Segment first = log.segments.get(segmentIndex);
      hasHole = nextOffset < first.baseOffset();
      nextOffset = Math.max(nextOffset, first.baseOffset());
      position =
          nextOffset <= first.baseOffset() || first.size() == 0 ? 0 : first.positionOf(nextOffset);
    }
    while (mayContinue(maxBytesRead)) {
      Segment segment = log.segments.get(segmentIndex);
      long segmentEnd = log.segments.endOffset(segmentIndex, log.logEndOffset());
      if (position < segment.size()) {
        scan(log, segment, segmentEnd, maxBytesRead);
      } else {
        // A segment that ends early has a hole, because the cleaner keeps the header of each
        // segment's last batch, and a follower starts each new segment at its log end offset.
        hasHole |= nextOffset < Math.min(segmentEnd, query.endOffset());
        nextOffset = Math.max(nextOffset, segmentEnd);
        segmentIndex++;
        position = 0;
      }
    }
  }

  /**
   * Scans the batches of one segment. Returns early if the batch size changes so that the caller
   * should continue with a different buffer size.
   */
  private void scan(LogState log, Segment segment, long segmentEnd, long maxBytesRead)
      throws IOException {
    boolean checksCrc = query.kind() != DigestQuery.Kind.BATCHES;
    boolean skips = skipsRecords && !checksCrc;
    BatchCursor cursor =
        segment
            .cursor(position, skips ? BatchHeader.SIZE : BUFFER_BYTES)
            .from(nextOffset == query.startOffset() ? 0 : nextOffset)
            .below(segmentEnd)
            .withEpochs(new StoredBatchRules(log.epochs(), log.logStartOffset()));
    do {
      cursor.next();
      if (checksCrc) {
        cursor.requireCrc();
      }
      BatchHeader batch = cursor.header();
      add(log, cursor);
      position = (int) cursor.nextPosition();
      nextOffset = batch.lastOffset() + 1;
      bytesRead += skips ? Math.min(batch.sizeInBytes(), SKIP_BYTES) : batch.sizeInBytes();
      skipsRecords = batch.sizeInBytes() >= SKIP_BYTES;
      batchesLeft--;
    } while (mayContinue(maxBytesRead)
        && position < segment.size()
        && (checksCrc || skips == skipsRecords));
  }

  private boolean mayContinue(long maxBytesRead) {
    return nextOffset < scanEndOffset && bytesRead < maxBytesRead && batchesLeft > 0;
  }

  private void add(LogState log, BatchCursor cursor) throws IOException {
    BatchHeader batch = cursor.header();
    firstOffset = Math.min(firstOffset, batch.baseOffset());
    if (awaitedProducerId >= 0
        && batch.isControl()
        && batch.producerId() == awaitedProducerId
        && batch.lastOffset() < query.horizon()) {
      checkIndexAgainst(cursor);
    }
    isCompacted |= batch.baseOffset() > nextOffset && nextOffset < sumEndOffset;
    boolean isBelowMark = batch.lastOffset() < query.compactedBelow();
    if ((isBelowMark ? batch.baseOffset() : batch.lastOffset()) >= sumEndOffset) {
      return;
    }
    isRewritten |=
        !isBelowMark
            && (batch.recordCount() <= batch.lastOffsetDelta() || batch.hasDeleteHorizon());
    boolean isAborted = batch.isTransactional() && !batch.isControl() && isAborted(log, batch);
    boolean isSingleOffsetQuery =
        query.endOffset() - query.startOffset() == 1
            && query.kind() != DigestQuery.Kind.BATCHES
            && batch.baseOffset() < query.endOffset();
    if (isSingleOffsetQuery
        && batch.isTransactional()
        && !batch.isControl()
        && batch.recordCount() > 0) {
      awaitedProducerId = batch.producerId();
      isAwaitedAborted = isAborted;
      scanEndOffset = query.horizon();
    }
    if (!isBelowMark) {
      sums[query.partOf(batch.lastOffset())] +=
          mix(mix(mix(batch.baseOffset(), batch.leaderEpoch()), batch.crc()), isAborted ? 1 : 0);
    } else if (!batch.isControl() && !isAborted && batch.recordCount() > 0) {
      cursor.loadBatch();
      records.add(cursor.header(), cursor.buffer());
    }
  }

  private void checkIndexAgainst(BatchCursor marker) throws IOException {
    marker.loadBatch();
    BatchRecords.EndMarker end =
        BatchRecords.endMarker(marker.buffer(), marker.header().position());
    checkedMarkerOffset = marker.header().lastOffset();
    isIndexWrong = end != null && end.commit() == isAwaitedAborted;
    awaitedProducerId = -1;
    scanEndOffset = sumEndOffset;
  }

  /**
   * Whether the batch belongs to an aborted transaction. The digest includes this flag rather than
   * the transaction index entries, because those differ between healthy replicas if one replica's
   * log starts inside a transaction.
   */
  private boolean isAborted(LogState log, BatchHeader batch) throws IOException {
    if (transactions == null) {
      List<AbortedTxn> aborted =
          new LogReader(log).abortedTransactions(query.startOffset(), scanEndOffset);
      transactions =
          new CleanedTransactions(
              aborted.stream().filter(txn -> txn.lastOffset() < query.horizon()).toList());
    }
    return transactions.isAborted(true, batch.producerId(), batch.baseOffset(), batch.lastOffset());
  }

  private RangeDigest result(LogState log) {

    return new RangeDigest(
        Status.OK,
        Arrays.stream(sums).boxed().toList(),
        logStartOffset,
        firstOffset,
        isCompacted || isRewritten || (hasHole && log.config().compact()),
        isRewritten,
        hasHole || isIndexWrong,
        bytesRead);
  }

  /**
   * Mixes a value into a hash. This function is part of the wire format: all releases must compute
   * the same sums.
   */
  static long mix(long hash, long value) {
    long mixed = (hash + 1) * GOLDEN;
    mixed = ((mixed ^ (mixed >>> 29)) + value) * GOLDEN;
    return mixed ^ (mixed >>> 32);
  }
}
