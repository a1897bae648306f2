package dev.tidemark.log;

import dev.tidemark.log.common.AbortedTxn;
import dev.tidemark.log.manifest.ReplicaManifest;
import dev.tidemark.log.producer.ProducerSnapshots;
import dev.tidemark.log.producer.ProducerWindow;
import dev.tidemark.log.segment.BatchCursor;
import dev.tidemark.log.segment.BatchScanner;
import dev.tidemark.log.segment.OffsetSearch;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.protocol.batch.EpochMarker;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Rebuilds producer state from the newest usable snapshot and the batches after it. */
final class ProducerReplay {
  private static final Logger LOG = LoggerFactory.getLogger(ProducerReplay.class);

  private final LogState state;
  private final boolean fillsTxnIndexes;
  private boolean checksOrder = true;
  private long replayedEndOffset;
  private long promotionMarkerOffset = -1;
  private AbortListener listener = txn -> {};

  /** Receives aborted transactions in marker order. */
  interface AbortListener {
    void onAborted(AbortedTxn txn) throws IOException;
  }

  /**
   * Prepares a replay.
   *
   * @param fillsTxnIndexes true during recovery, which has emptied the transaction indexes of
   *     rebuilt segments
   */
  ProducerReplay(LogState state, boolean fillsTxnIndexes) {
    this.state = state;
    this.fillsTxnIndexes = fillsTxnIndexes;
  }

  /**
   * Configures the replay for a log that is being opened. A damaged batch header can make a replay
   * miss an open transaction, so the replay normally throws {@code CorruptLogException} on one.
   * That check is turned off for a log with no other replica, since there is no copy to replace it
   * with.
   */
  ProducerReplay at(LogOpenOptions opening) {
    checksOrder = opening.isReplicated();
    return this;
  }

  /**
   * The base offset of the first segment from {@code index} on whose transaction index must be
   * refilled.
   */
  private long firstRebuiltOffset(int index) {
    for (int i = index; fillsTxnIndexes && i < state.segments.count(); i++) {
      if (state.segments.get(i).isRebuilt()) {
        return state.segments.get(i).baseOffset();
      }
    }
    return Long.MAX_VALUE;
  }

  /** The offset up to which producers were evicted; -1 if none were, or that record is gone. */
  private long evictedOffset(long endOffset) throws IOException {
    ReplicaManifest.Evicted last = state.manifest.current().evicted();
    return last.offset() < endOffset
            && state.epochs().epochForOffset(last.offset()) == last.leaderEpoch()
        ? last.offset()
        : -1;
  }

  /** Replays a {@link LogView}, and reports the transactions with an abort marker in the range. */
  void listAborted(long startOffset, long endOffset, AbortListener inRange) throws IOException {
    // A view cannot delete a damaged snapshot, so it forgets those that it cannot start from.
    long usable = state.snapshots.newestAtOrBelow(startOffset);
    while (usable >= 0
        && (!state.dir.exists(ProducerSnapshots.name(usable))
            || state.snapshots.load(usable) == null)) {
      usable = state.snapshots.newestAtOrBelow(usable - 1);
    }
    List<String> _ = state.snapshots.removeAbove(usable);
    listener =
        txn -> {
          if (txn.lastOffset() >= startOffset) {
            inRange.onAborted(txn);
          }
        };
    run(endOffset);
  }

  void run(long endOffset) throws IOException {
    state.producers.clear();
    long from = loadSnapshot(Math.min(endOffset, firstRebuiltOffset(0)));
    boolean lacksSnapshot = !state.snapshots.has(from);
    replayedEndOffset = from;
    long evictedOffset = evictedOffset(endOffset);
    if (evictedOffset >= 0) {
      state.producers.evictThrough(evictedOffset);
    }
    for (int i = Math.max(0, state.segments.floor(from)); i < state.segments.count(); i++) {
      Segment segment = state.segments.get(i);
      if (segment.baseOffset() < endOffset && from < endOffset && state.segments.floor(from) <= i) {
        replay(segment, from, endOffset, evictedOffset);
        if (fillsTxnIndexes && segment.isRebuilt()) {
          from = Math.max(from, skipAfter(i, endOffset, evictedOffset));
        }
      }
    }
    skipTo(endOffset);
    if (lacksSnapshot) {
      restoreDeletedBatches(evictedOffset, endOffset);
    }
    state.producers.expire(state.clock.expiryMs(), state.config().producerIdExpirationMs());
  }

  /**
   * Compaction drops even a producer's last batch if it is below the log start offset. A snapshot
   * that is too new to start from still knows such batches, and no truncation can have changed
   * them.
   */
  private void restoreDeletedBatches(long evictedOffset, long endOffset) throws IOException {
    long startOffset = state.logStartOffset();
    long offset = state.snapshots.newestAtOrBelow(endOffset);
    while (startOffset > 0
        && offset > state.segments.first().baseOffset()
        && !hasPromotionIn(offset, endOffset)) {
      List<ProducerWindow> windows = state.snapshots.load(offset);
      if (windows != null) {
        state.producers.restoreMissingBatches(windows, evictedOffset, startOffset);
        return;
      }
      offset = state.snapshots.newestAtOrBelow(offset - 1);
    }
  }

  /** Before a promotion, a producer id belongs to another cluster's producer. */
  private boolean hasPromotionIn(long startOffset, long endOffset) {
    return promotionMarkerOffset >= startOffset
        || state.epochs().hasPromotionIn(startOffset, endOffset - 1);
  }

  /**
   * Continues from the last snapshot before the next rebuilt segment, so that reindexing an old
   * segment does not read the rest of the log. Returns its offset, or -1 if it skips nothing.
   */
  private long skipAfter(int index, long endOffset, long evictedOffset) throws IOException {
    long offset =
        state.snapshots.newestAtOrBelow(Math.min(endOffset, firstRebuiltOffset(index + 1)));
    List<ProducerWindow> windows =
        offset > state.segments.endOffset(index, Long.MAX_VALUE)
            ? state.snapshots.load(offset)
            : null;
    if (windows == null) {
      return -1;
    }
    state.producers.clear();
    windows.forEach(state.producers::restore);
    replayedEndOffset = offset;
    if (evictedOffset >= 0) {
      state.producers.evictThrough(evictedOffset);
    }
    return offset;
  }

  /**
   * Returns the offset from which batches must be replayed. A snapshot below the first segment is
   * ignored: it may list a transaction as open whose marker retention has deleted.
   */
  private long loadSnapshot(long atMost) throws IOException {
    long firstOffset = state.segments.first().baseOffset();
    long offset = state.snapshots.newestAtOrBelow(atMost);
    while (offset >= firstOffset) {
      List<ProducerWindow> windows = state.snapshots.load(offset);
      if (windows != null) {
        for (ProducerWindow window : windows) {
          state.producers.restore(window);
        }
        return offset;
      }
      LOG.warn(
          "Deleting the damaged snapshot {}/{}; producer state is rebuilt from the log",
          state.dir.path(),
          ProducerSnapshots.name(offset));
      state.snapshots.delete(offset);
      offset = state.snapshots.newestAtOrBelow(atMost);
    }
    return firstOffset;
  }

  private void replay(Segment segment, long from, long endOffset, long evictedOffset)
      throws IOException {
    int start = 0;
    if (from > segment.baseOffset()) {
      start = checksOrder ? segment.checkedPositionOf(from) : segment.positionOf(from);
    }
    long segmentEnd =
        state.segments.endOffset(state.segments.floor(segment.baseOffset()), Long.MAX_VALUE);
    BatchScanner scanner =
        checksOrder
            ? segment.cursor(start, BatchScanner.LONG_SCAN_BYTES).below(segmentEnd)
            : segment.uncheckedScan(start);
    while (scanner.next() && scanner.header().baseOffset() < endOffset) {
      BatchHeader batch = scanner.header();
      if (scanner instanceof BatchCursor cursor && needsCrc(batch)) {
        cursor.requireCrc();
      }
      skipTo(batch.baseOffset());
      SourceProducers.forgetBefore(batch, replayedEndOffset, state);
      replayedEndOffset = batch.lastOffset() + 1;
      if (EpochMarker.mayBePromotion(batch)) {
        replayPromotion(scanner);
      }
      if (!batch.hasProducerId()
          || (batch.lastOffset() <= evictedOffset && !batch.isTransactional())) {
        continue;
      }
      if (batch.isControl()) {
        scanner.loadBatch();
      }
      @Nullable AbortedTxn aborted = state.updateProducer(batch, scanner.buffer());
      if (aborted != null && segment.isRebuilt() && fillsTxnIndexes) {
        segment.txnIndex().append(aborted);
      } else if (aborted != null) {
        listener.onAborted(aborted);
      }
    }
    if (checksOrder && scanner.position() != segment.size()) {
      OffsetSearch.requireAt(segment, endOffset, (int) scanner.position());
    }
  }

  /**
   * Compaction drops the batches below the log start offset, with their markers. So a gap there may
   * have ended any open transaction, which must not stay open for ever. None of them has a record
   * in the log.
   */
  private void skipTo(long offset) {
    if (replayedEndOffset < offset
        && replayedEndOffset <= state.logStartOffset()
        && (state.config().compact()
            || state.manifest.loaded().compaction().mark().compactedBelow() > 0)) {
      state.producers.forgetTransactions();
    }
  }

  private void replayPromotion(BatchScanner scanner) throws IOException {
    scanner.loadBatch();
    // Among a topic's batches, only a promotion marker has this header, so a damaged one counts.
    if (!scanner.crcMatches() || EpochMarker.isPromotion(scanner.header(), scanner.buffer())) {
      state.producers.onPromotion();
      promotionMarkerOffset = scanner.header().baseOffset();
    }
  }

  /**
   * While the log is being opened, a batch without a producer may be damaged: it does not affect
   * the replay, and the scrubber can repair it in place. Both producer fields must show this, since
   * one of them may be the damaged one.
   */
  private boolean needsCrc(BatchHeader batch) {
    return !fillsTxnIndexes || batch.hasProducerId() || batch.producerEpoch() >= 0;
  }
}
