package dev.tidemark.log.producer;

import dev.tidemark.log.common.AbortedTxn;
import dev.tidemark.log.common.AppendRejectedException;
import dev.tidemark.log.common.LogId;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.protocol.batch.BatchRecords.EndMarker;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The idempotent and transactional producers of a log (KIP-98): their epochs, sequences and open
 * transactions. The state is derived from the batches alone, so it can be rebuilt.
 */
public final class ProducerState {
  private static final Comparator<ProducerWindow> BY_ID =
      Comparator.comparingLong(ProducerWindow::producerId);

  /** Shared by all logs without producers or transactions; never modified. */
  private static final Map<Long, ProducerWindow> NO_PRODUCERS = new HashMap<>(0);

  private static final NavigableMap<Long, Long> NO_TRANSACTIONS = new TreeMap<>();

  /**
   * The maximum number of completed transactions that hold back the last stable offset. Beyond it,
   * the oldest are treated as stable before their markers are replicated. That is safe, because the
   * coordinator has committed their outcome, and it bounds the memory for replaying a large
   * segment.
   */
  private static final int MAX_ENDED = 10_000;

  private final LogId log;
  private @Nullable Object generation;
  private Map<Long, ProducerWindow> producers = NO_PRODUCERS;

  /** Open transactions: first offset to producer id. */
  private NavigableMap<Long, Long> open = NO_TRANSACTIONS;

  /**
   * Completed transactions whose marker may not be replicated yet: first offset to marker offset.
   */
  private NavigableMap<Long, Long> ended = NO_TRANSACTIONS;

  public ProducerState(LogId log) {
    this.log = log;
  }

  /** All producers, sorted by id. */
  public List<ProducerEntry> entries() {
    List<ProducerEntry> entries = new ArrayList<>();
    for (ProducerWindow window : sorted()) {
      entries.add(window.entry());
    }
    return entries;
  }

  public boolean contains(long producerId) {
    return producers.containsKey(producerId);
  }

  /** The producer with this id, or null. */
  public @Nullable ProducerEntry entry(long producerId) {
    ProducerWindow window = producers.get(producerId);
    return window == null ? null : window.entry();
  }

  public @Nullable ProducerWindow find(long producerId) {
    return producers.get(producerId);
  }

  /**
   * An identity token that changes whenever producers are removed; see {@code TransactionGuard}.
   */
  public Object generation() {
    if (generation == null) {
      generation = new Object();
    }
    return generation;
  }

  public List<ProducerWindow> sorted() {
    List<ProducerWindow> windows = new ArrayList<>(producers.values());
    windows.sort(BY_ID);
    return windows;
  }

  /**
   * The sequences of the batches below {@code offset}, for at most {@code max} producers that wrote
   * last. Applying the later batches to the result gives this state's cached batches.
   */
  public ProducerState below(long offset, int max) {
    ProducerState earlier = new ProducerState(log);
    producers.values().stream()
        .map(window -> window.below(offset))
        .filter(Objects::nonNull)
        .sorted(
            Comparator.comparingLong(ProducerState::lastOffset)
                .thenComparingLong(ProducerWindow::lastTimestampMs)
                .reversed()
                .thenComparing(BY_ID))
        .limit(max)
        .forEach(earlier::restore);
    return earlier;
  }

  /** The cached batch that this one duplicates, or null. */
  public ProducerWindow.@Nullable Batch duplicateOf(BatchHeader batch) {
    ProducerWindow window = producers.get(batch.producerId());
    return window == null ? null : window.duplicateOf(batch);
  }

  /**
   * Rejects a client's batch with a stale epoch, an unexpected sequence or the wrong transaction
   * state.
   */
  public void checkClientBatch(BatchHeader batch) throws AppendRejectedException {
    ProducerWindow window = producers.get(batch.producerId());
    if (window == null) {
      return;
    }
    checkEpoch(window, batch);
    if (batch.producerEpoch() != window.epoch()) {
      if (batch.baseSequence() != 0 && window.epoch() != ProducerWindow.NO_EPOCH) {
        throw outOfOrder(window, batch);
      }
    } else if (window.lastSequence() != ProducerWindow.NO_SEQUENCE
        ? !window.follows(batch.baseSequence())
        : batch.baseSequence() != 0) {
      if (window.isOlderThanCached(batch)) {
        throw new AppendRejectedException(
            Errors.DUPLICATE_SEQUENCE_NUMBER,
            describe(batch) + " was already appended, and is older than the cached batches.");
      }
      throw outOfOrder(window, batch);
    }
    if (!batch.isTransactional() && window.txnFirstOffset() >= 0) {
      throw new AppendRejectedException(
          Errors.INVALID_TXN_STATE,
          describe(batch) + " is not transactional, but its producer has an open transaction.");
    }
  }

  /** Rejects a batch with a stale producer epoch. */
  public void checkEpoch(BatchHeader batch) throws AppendRejectedException {
    ProducerWindow window = producers.get(batch.producerId());
    if (window != null) {
      checkEpoch(window, batch);
    }
  }

  private void checkEpoch(ProducerWindow window, BatchHeader batch) throws AppendRejectedException {
    if (batch.producerEpoch() < window.epoch()) {
      throw new AppendRejectedException(
          Errors.INVALID_PRODUCER_EPOCH,
          describe(batch)
              + " has the producer epoch "
              + batch.producerEpoch()
              + ", but the current epoch is "
              + window.epoch()
              + ".");
    }
  }

  /** Rejects a transaction marker with a stale coordinator epoch. */
  public void checkMarker(BatchHeader batch, EndMarker marker) throws AppendRejectedException {
    ProducerWindow window = producers.get(batch.producerId());
    if (window != null && marker.coordinatorEpoch() < window.coordinatorEpoch()) {
      throw new AppendRejectedException(
          Errors.TRANSACTION_COORDINATOR_FENCED,
          describe(batch)
              + " is a marker of coordinator epoch "
              + marker.coordinatorEpoch()
              + ", but the current coordinator epoch is "
              + window.coordinatorEpoch()
              + ".");
    }
  }

  private AppendRejectedException outOfOrder(ProducerWindow window, BatchHeader batch) {
    return new AppendRejectedException(
        Errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
        describe(batch)
            + " starts with sequence "
            + batch.baseSequence()
            + " of epoch "
            + batch.producerEpoch()
            + ", but the last sequence is "
            + window.lastSequence()
            + " of epoch "
            + window.epoch()
            + ".");
  }

  private String describe(BatchHeader batch) {
    return "The batch of producer " + batch.producerId() + " for " + log;
  }

  @SuppressWarnings("ReferenceEquality") // the shared empty maps
  private ProducerWindow window(long producerId) {
    if (producers == NO_PRODUCERS) {
      producers = new HashMap<>(2);
    }
    return producers.computeIfAbsent(producerId, ProducerWindow::new);
  }

  @SuppressWarnings("ReferenceEquality") // the shared empty maps
  private void addOpenTransaction(ProducerWindow window) {
    if (open == NO_TRANSACTIONS) {
      open = new TreeMap<>();
    }
    open.put(window.txnFirstOffset(), window.producerId());
  }

  /** Applies a data batch that is already in the log, without validation (KAFKA-6003). */
  public void applyBatch(BatchHeader batch) {
    ProducerWindow window = window(batch.producerId());
    long openBefore = window.txnFirstOffset();
    window.add(batch, batch.lastOffset());
    if (window.txnFirstOffset() != openBefore) {
      addOpenTransaction(window);
    }
  }

  /** Applies a marker. Returns the transaction if the marker aborts one. */
  @SuppressWarnings("ReferenceEquality") // the shared empty maps
  public @Nullable AbortedTxn applyMarker(BatchHeader batch, EndMarker marker) {
    ProducerWindow window = window(batch.producerId());
    long firstOffset = window.txnFirstOffset();
    long markerOffset = batch.lastOffset();
    window.endTransaction(
        batch.producerEpoch(), marker.coordinatorEpoch(), markerOffset, batch.maxTimestampMs());
    if (firstOffset < 0) {
      return null;
    }
    open.remove(firstOffset);
    long stable = Math.min(firstKey(open), markerOffset + 1);
    if (ended == NO_TRANSACTIONS) {
      ended = new TreeMap<>();
    }
    ended.put(firstOffset, markerOffset);
    if (ended.size() > MAX_ENDED) {
      ended.pollFirstEntry();
    }
    return marker.commit()
        ? null
        : new AbortedTxn(batch.producerId(), firstOffset, markerOffset, stable);
  }

  /** Keeps the last stable offset below a transaction that has just ended. */
  public void keepUnstable(AbortedTxn txn) {
    ended.put(txn.firstOffset(), Long.MAX_VALUE);
  }

  /**
   * The first offset of the oldest transaction that is open or whose marker is not below the high
   * watermark; at most the high watermark.
   */
  public long lastStableOffset(long highWatermark) {
    removeEndedBelow(highWatermark);
    return Math.min(highWatermark, Math.min(firstKey(open), firstKey(ended)));
  }

  /** Whether the oldest open transaction has had no record since {@code timestampMs}. */
  public boolean hasTransactionIdleSince(long timestampMs) {
    ProducerWindow oldest = oldestOpen();
    return oldest != null && oldest.lastTimestampMs() < timestampMs;
  }

  private static long firstKey(NavigableMap<Long, Long> transactions) {
    return transactions.isEmpty() ? Long.MAX_VALUE : transactions.firstKey();
  }

  /**
   * Removes the producers that have been idle for {@code expirationMs} and have no open
   * transaction.
   */
  public int expire(long nowMs, long expirationMs) {
    int before = producers.size();
    if (before == 0) {
      return 0;
    }
    producers
        .values()
        .removeIf(window ->
            window.txnFirstOffset() < 0 && nowMs - window.lastTimestampMs() >= expirationMs);
    int expired = before - producers.size();
    if (expired > 0) {
      generation = null;
    }
    if (producers.isEmpty()) {
      producers = NO_PRODUCERS;
    }
    return expired;
  }

  /**
   * Removes producers in ascending order of their last offsets, until {@code keep} remain or the
   * next producer has a timestamp after {@code idleSinceMs}. Producers with an open transaction
   * stay. Returns the last offset that a removed producer wrote, or -1.
   */
  public long evictOldest(int keep, long idleSinceMs) {
    long firstActive =
        producers.values().stream()
            .filter(window -> window.txnFirstOffset() < 0 && window.lastTimestampMs() > idleSinceMs)
            .mapToLong(ProducerState::lastOffset)
            .filter(offset -> offset >= 0)
            .min()
            .orElse(Long.MAX_VALUE);
    long[] lastOffsets =
        producers.values().stream()
            .mapToLong(ProducerState::lastOffset)
            .filter(offset -> offset < firstActive)
            .sorted()
            .toArray();
    int excess = Math.min(producers.size() - keep, lastOffsets.length);
    if (excess <= 0) {
      return -1;
    }
    long offset = lastOffsets[excess - 1];
    evictThrough(offset);
    return offset;
  }

  public void evictThrough(long offset) {
    generation = null;
    producers
        .values()
        .removeIf(window -> window.txnFirstOffset() < 0 && lastOffset(window) <= offset);
  }

  /** The last offset of the producer's last data batch, or -1. */
  public long lastOffsetOf(long producerId) {
    ProducerWindow window = producers.get(producerId);
    return window == null ? -1 : lastOffset(window);
  }

  private static long lastOffset(ProducerWindow window) {
    ProducerWindow.Batch last = window.lastBatch();
    return last == null ? -1 : last.lastOffset();
  }

  public void logStartMovedTo(long logStartOffset) {
    removeEndedBelow(logStartOffset);
  }

  /**
   * Stops tracking the completed transactions whose markers are below {@code offset}, normally the
   * high watermark.
   */
  public void removeEndedBelow(long offset) {
    if (!ended.isEmpty() && ended.values().removeIf(markerOffset -> markerOffset < offset)) {
      ended = ended.isEmpty() ? NO_TRANSACTIONS : ended;
    }
  }

  /**
   * Forgets the producers of the cluster that the log was copied from, whose ids this cluster
   * assigns too. Their ended transactions still hold back the last stable offset.
   */
  public void onPromotion() {
    generation = null;
    producers = NO_PRODUCERS;
    open = NO_TRANSACTIONS;
  }

  /** Forgets the open transactions, but not their producers. A further batch opens one again. */
  public void forgetTransactions() {
    open.values().forEach(producerId -> window(producerId).forgetTransaction());
    open = NO_TRANSACTIONS;
  }

  /** Forgets the producers without an open transaction. */
  public void forgetIdle() {
    if (producers.values().removeIf(window -> window.txnFirstOffset() < 0)) {
      generation = null;
    }
  }

  /** Forgets a producer, whose open transaction then no longer holds back any reader. */
  public void forget(long producerId) {
    ProducerWindow window = producers.remove(producerId);
    if (window != null) {
      generation = null;
      open.remove(window.txnFirstOffset());
    }
  }

  /** The producer of the oldest open transaction, or null. */
  public @Nullable ProducerWindow oldestOpen() {
    return open.isEmpty() ? null : producers.get(open.firstEntry().getValue());
  }

  /** Whether the last batch of some producer ends at an offset that passes the test. */
  public boolean hasLastOffset(LongPredicate test) {
    return producers.values().stream()
        .mapToLong(ProducerState::lastOffset)
        .anyMatch(offset -> offset >= 0 && test.test(offset));
  }

  public void clear() {
    generation = null;
    producers = NO_PRODUCERS;
    open = NO_TRANSACTIONS;
    ended = NO_TRANSACTIONS;
  }

  /** Takes over the content of {@code other}, which must not be used afterwards. */
  public void replaceWith(ProducerState other) {
    generation = null;
    producers = other.producers;
    open = other.open;
    ended = other.ended;
  }

  /** Adds a producer from a snapshot. */
  @SuppressWarnings("ReferenceEquality") // the shared empty maps
  public void restore(ProducerWindow window) {
    if (producers == NO_PRODUCERS) {
      producers = new HashMap<>(2);
    }
    producers.put(window.producerId(), window);
    if (window.txnFirstOffset() >= 0) {
      addOpenTransaction(window);
    }
  }

  /**
   * Completes a replay that could not see all batches below the log start offset. Each producer
   * whose last batch in a later state is below that offset, and newer than the replayed one, gets
   * that state's batches. A producer that was evicted through {@code evictedOffset} stays unknown.
   */
  public void restoreMissingBatches(
      List<ProducerWindow> later, long evictedOffset, long logStartOffset) {
    for (ProducerWindow known : later) {
      ProducerWindow window = producers.get(known.producerId());
      long replayedOffset = window == null ? evictedOffset : lastOffset(window);
      if (replayedOffset < lastOffset(known) && lastOffset(known) < logStartOffset) {
        if (window == null) {
          window = new ProducerWindow(known.producerId());
          restore(window);
        }
        window.takeBatchesOf(known);
      }
    }
  }

  /**
   * The wall-clock time at which the first producer without an open transaction expires, or {@code
   * MAX_VALUE}.
   */
  public long firstExpiryMs(long expirationMs) {
    long oldestMs = Long.MAX_VALUE;
    for (ProducerWindow window : producers.values()) {
      if (window.txnFirstOffset() < 0) {
        oldestMs = Math.min(oldestMs, window.lastTimestampMs());
      }
    }
    return oldestMs > Long.MAX_VALUE - expirationMs ? Long.MAX_VALUE : oldestMs + expirationMs;
  }

  public int count() {
    return producers.size();
  }

  public boolean isEmpty() {
    return producers.isEmpty();
  }
}
