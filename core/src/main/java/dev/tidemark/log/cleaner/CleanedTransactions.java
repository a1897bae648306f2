package dev.tidemark.log.cleaner;

import dev.tidemark.log.common.AbortedTxn;
import dev.tidemark.protocol.batch.BatchFilter.Batch;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks transactions during a scan in offset order. Finds the aborted data batches, and the
 * markers whose transaction has no batch left (KAFKA-5196).
 */
public final class CleanedTransactions {
  private final Deque<AbortedTxn> upcoming;
  private final Map<Long, AbortedTxn> aborted = new HashMap<>();
  private final Set<Long> withData = new HashSet<>();

  /** {@code aborted} must cover the scanned range and be sorted by first offset. */
  public CleanedTransactions(List<AbortedTxn> aborted) {
    this.upcoming = new ArrayDeque<>(aborted);
  }

  private void advanceTo(long lastOffset) {
    AbortedTxn next = upcoming.peek();
    while (next != null && next.firstOffset() <= lastOffset) {
      upcoming.remove();
      aborted.put(next.producerId(), next);
      withData.remove(next.producerId());
      next = upcoming.peek();
    }
  }

  /** Whether a data batch belongs to an aborted transaction. Call once for each batch. */
  boolean isAborted(Batch batch) {
    return isAborted(
        batch.isTransactional(), batch.producerId(), batch.baseOffset(), batch.lastOffset());
  }

  public boolean isAborted(
      boolean transactional, long producerId, long baseOffset, long lastOffset) {
    advanceTo(lastOffset);
    if (!transactional) {
      return false;
    }
    withData.add(producerId);
    AbortedTxn txn = aborted.get(producerId);
    return txn != null && baseOffset >= txn.firstOffset() && lastOffset < txn.lastOffset();
  }

  /** Whether the scan has seen no batch of the marker's transaction. Call once for each marker. */
  boolean endsEmptyTransaction(Batch marker) {
    advanceTo(marker.lastOffset());
    return marker.commit() != null && !withData.remove(marker.producerId());
  }

  /**
   * The aborted transaction that the marker ends, or null. Call after {@link
   * #endsEmptyTransaction}.
   */
  @Nullable AbortedTxn endedBy(Batch marker) {
    AbortedTxn txn = aborted.get(marker.producerId());
    if (txn == null || txn.lastOffset() != marker.lastOffset()) {
      return null;
    }
    aborted.remove(marker.producerId());
    return txn;
  }
}
