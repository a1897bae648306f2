package dev.tidemark.log.producer;

import dev.tidemark.protocol.batch.BatchHeader;
import org.jspecify.annotations.Nullable;

/**
 * The state of one producer: its epoch, its last five batches, and its open transaction (KIP-98).
 * Sequences wrap at 2^31.
 */
public final class ProducerWindow {
  static final int CACHED_BATCHES = 5;
  static final int NO_SEQUENCE = -1;
  static final short NO_EPOCH = -1;

  private final long producerId;
  private short epoch = NO_EPOCH;
  private int coordinatorEpoch = -1;
  private long lastTimestampMs = -1;
  private long txnFirstOffset = -1;
  private long lastMarkerOffset = -1;

  private final Batch[] batches = new Batch[CACHED_BATCHES];
  private int batchCount;

  /** The number of records seen with consecutive sequences, for recognizing old duplicates. */
  private long consecutiveRecords;

  ProducerWindow(long producerId) {
    this.producerId = producerId;
  }

  /** A batch that was appended. */
  public record Batch(int lastSequence, long lastOffset, int offsetDelta, long timestampMs) {
    int firstSequence() {
      return (lastSequence - offsetDelta) & Integer.MAX_VALUE;
    }

    public long firstOffset() {
      return lastOffset - offsetDelta;
    }
  }

  public long producerId() {
    return producerId;
  }

  public short epoch() {
    return epoch;
  }

  public int coordinatorEpoch() {
    return coordinatorEpoch;
  }

  long lastTimestampMs() {
    return lastTimestampMs;
  }

  /** The first offset of the open transaction, or -1. */
  public long txnFirstOffset() {
    return txnFirstOffset;
  }

  public boolean isOpenIn(short producerEpoch) {
    return txnFirstOffset >= 0 && epoch == producerEpoch;
  }

  /**
   * The offset of the last marker that may have ended a transaction of the current epoch, or -1.
   */
  public long lastMarkerOffset() {
    return lastMarkerOffset;
  }

  public @Nullable Batch lastBatch() {
    return batchCount == 0 ? null : batches[batchCount - 1];
  }

  int lastSequence() {
    Batch last = lastBatch();
    return last == null ? NO_SEQUENCE : last.lastSequence();
  }

  /** The cached batch that this one duplicates, or null. */
  @Nullable Batch duplicateOf(BatchHeader batch) {
    if (batch.producerEpoch() != epoch) {
      return null;
    }
    for (int i = batchCount - 1; i >= 0; i--) {
      if (batches[i].firstSequence() == batch.baseSequence()
          && batches[i].lastSequence() == batch.lastSequence()) {
        return batches[i];
      }
    }
    return null;
  }

  /** Whether the batch was certainly appended, but is older than the cached batches. */
  boolean isOlderThanCached(BatchHeader batch) {
    if (batch.producerEpoch() != epoch || batchCount == 0) {
      return false;
    }
    int behindLast = (lastSequence() - batch.lastSequence()) & Integer.MAX_VALUE;
    return behindLast >= cachedRecords()
        && (long) behindLast + batch.recordCount() <= consecutiveRecords;
  }

  private int cachedRecords() {
    return ((lastSequence() - batches[0].firstSequence()) & Integer.MAX_VALUE) + 1;
  }

  /**
   * A synthetic batch that represents the consecutive records before the cached batches, or null.
   * When a snapshot is restored, the cached batches that follow push it out of the window, so that
   * only its record count remains.
   */
  @Nullable Batch olderRecords() {
    if (batchCount < CACHED_BATCHES || consecutiveRecords <= cachedRecords()) {
      return null;
    }
    Batch oldest = batches[0];
    int count = (int) Math.min(consecutiveRecords - cachedRecords(), Integer.MAX_VALUE);
    return new Batch(
        (oldest.firstSequence() - 1) & Integer.MAX_VALUE,
        oldest.firstOffset() - 1,
        count - 1,
        oldest.timestampMs());
  }

  /** Whether {@code firstSequence} is the next expected sequence. */
  boolean follows(int firstSequence) {
    int last = lastSequence();
    return firstSequence == ((last + 1) & Integer.MAX_VALUE);
  }

  void add(BatchHeader batch, long lastOffset) {
    int delta = batch.lastOffsetDelta();
    if (batch.producerEpoch() != epoch) {
      moveToEpoch(batch.producerEpoch());
    } else if (batchCount > 0 && !follows(batch.baseSequence())) {
      consecutiveRecords = 0;
    }
    consecutiveRecords += delta + 1L;
    push(new Batch(batch.lastSequence(), lastOffset, delta, batch.maxTimestampMs()));
    lastTimestampMs = batch.maxTimestampMs();
    // Only compaction empties a batch, after its transaction has ended. Its marker may be gone.
    if (batch.isTransactional() && txnFirstOffset < 0 && batch.recordCount() > 0) {
      txnFirstOffset = lastOffset - delta;
    }
  }

  private void push(Batch batch) {
    if (batchCount == CACHED_BATCHES) {
      System.arraycopy(batches, 1, batches, 0, CACHED_BATCHES - 1);
      batchCount--;
    }
    batches[batchCount++] = batch;
  }

  private void moveToEpoch(short newEpoch) {
    epoch = newEpoch;
    batchCount = 0;
    consecutiveRecords = 0;
  }

  void endTransaction(
      short markerEpoch, int markerCoordinatorEpoch, long offset, long timestampMs) {
    // A marker that ends an earlier epoch's transaction is expected. Recording its offset would
    // wrongly invalidate the verification of the producer's next transaction.
    if (txnFirstOffset < 0 || markerEpoch == epoch) {
      lastMarkerOffset = offset;
    }
    if (markerEpoch != epoch) {
      moveToEpoch(markerEpoch);
    }
    coordinatorEpoch = markerCoordinatorEpoch;
    lastTimestampMs = timestampMs;
    txnFirstOffset = -1;
  }

  void forgetTransaction() {
    txnFirstOffset = -1;
  }

  /** The number of cached batches, 0 to {@link #CACHED_BATCHES}. */
  int batchCount() {
    return batchCount;
  }

  /** A cached batch; 0 is the oldest. */
  Batch batch(int index) {
    return batches[index];
  }

  /** Applies the producer's next snapshot entry. {@code next} is null if the entry has no batch. */
  void restore(
      short newEpoch, @Nullable Batch next, long timestampMs, int newCoordinatorEpoch, long txn) {
    if (newEpoch != epoch) {
      moveToEpoch(newEpoch);
    }
    if (next != null) {
      if (batchCount > 0 && !follows(next.firstSequence())) {
        consecutiveRecords = 0;
      }
      consecutiveRecords += next.offsetDelta() + 1L;
      push(next);
    }
    lastTimestampMs = timestampMs;
    coordinatorEpoch = newCoordinatorEpoch;
    txnFirstOffset = txn;
  }

  /**
   * A copy without the batches from {@code offset} on, and without an open transaction. Null if it
   * has batches, but none below that offset.
   */
  @Nullable ProducerWindow below(long offset) {
    ProducerWindow copy = new ProducerWindow(producerId);
    copy.restore(epoch, null, lastTimestampMs, coordinatorEpoch, -1);
    for (int i = 0; i < batchCount && batches[i].lastOffset() < offset; i++) {
      copy.restore(epoch, batches[i], lastTimestampMs, coordinatorEpoch, -1);
    }
    return batchCount > 0 && copy.batchCount == 0 ? null : copy;
  }

  /** Does nothing if a marker has raised the epoch since. The open transaction is not copied. */
  void takeBatchesOf(ProducerWindow known) {
    if (epoch <= known.epoch) {
      epoch = known.epoch;
      batchCount = known.batchCount;
      System.arraycopy(known.batches, 0, batches, 0, batchCount);
      consecutiveRecords = known.consecutiveRecords;
      lastTimestampMs = Math.max(lastTimestampMs, known.lastTimestampMs);
      coordinatorEpoch = Math.max(coordinatorEpoch, known.coordinatorEpoch);
    }
  }

  ProducerEntry entry() {
    return new ProducerEntry(
        producerId, epoch, lastSequence(), lastTimestampMs, coordinatorEpoch, txnFirstOffset);
  }
}
