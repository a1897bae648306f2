package dev.tidemark.log;

import dev.tidemark.env.Probe;
import dev.tidemark.log.common.AppendRejectedException;
import dev.tidemark.log.producer.ProducerState;
import dev.tidemark.log.producer.ProducerWindow;
import dev.tidemark.protocol.batch.BatchHeader;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The checks that keep a leader from appending transactional records that no marker would ever end,
 * and from appending a late marker of an earlier transaction.
 */
public final class TransactionChecks {
  private TransactionChecks() {}

  /**
   * Returns the guard with which to verify a transaction with its coordinator. Returns null if no
   * verification is needed, because the producer's transaction is already open in this log or its
   * epoch is stale.
   */
  public static @Nullable TransactionGuard guard(PartitionLog log, long producerId, short epoch) {
    ProducerWindow window = log.producers().find(producerId);
    return window != null && (epoch < window.epoch() || window.isOpenIn(epoch))
        ? null
        : new TransactionGuard(log.producers().generation(), log.logEndOffset());
  }

  /**
   * Checks a transactional batch, right before its append.
   *
   * @param guard from the successful verification, if there was one
   * @param startsAtZero whether sequences restart with each transaction, as in transaction version
   *     2
   */
  public static void checkBatch(
      PartitionLog log, BatchHeader batch, @Nullable TransactionGuard guard, boolean startsAtZero)
      throws AppendRejectedException {
    ProducerState producers = log.producers();
    producers.checkEpoch(batch);
    ProducerWindow window = producers.find(batch.producerId());
    if (window != null && window.isOpenIn(batch.producerEpoch())) {
      return;
    }
    if (guard == null
        || !guard.generation().equals(producers.generation())
        || (window != null && window.lastMarkerOffset() >= guard.logEndOffset())) {
      Probe.TXN_VERIFICATION_OUTDATED.reached();
      throw new AppendRejectedException(
          Errors.NOT_ENOUGH_REPLICAS,
          "The transaction of producer %d may have ended in %s while it was verified. Retry."
              .formatted(batch.producerId(), log.id()));
    }
    boolean isFirst = window == null || producers.lastOffsetOf(batch.producerId()) < 0;
    if (startsAtZero && isFirst && batch.baseSequence() != 0) {
      throw new AppendRejectedException(
          Errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
          "The first batch of producer %d for %s has the sequence %d instead of 0."
              .formatted(batch.producerId(), log.id(), batch.baseSequence()));
    }
  }

  /**
   * Rejects a late marker. With transaction version 2, a marker has a higher producer epoch than
   * its records, so a marker with the epoch of the open transaction must be a late copy of the
   * previous transaction's marker (KIP-1228).
   */
  public static void checkVersion2Marker(PartitionLog log, long producerId, short epoch)
      throws AppendRejectedException {
    ProducerWindow window = log.producers().find(producerId);
    if (window != null && isLateVersion2Marker(window, epoch)) {
      Probe.TXN_MARKER_TOO_LATE.reached();
      throw new AppendRejectedException(
          Errors.INVALID_PRODUCER_EPOCH,
          "The marker of producer %d for %s belongs to an earlier transaction."
              .formatted(producerId, log.id()));
    }
  }

  /**
   * Returns the number of offsets since the start of the transaction that a marker would end. It is
   * 0 if the producer has no open transaction, or if the log would reject the marker.
   */
  public static long offsetsEndedBy(
      PartitionLog log, long producerId, short epoch, int coordinatorEpoch, boolean isVersion2) {
    ProducerWindow window = log.producers().find(producerId);
    if (window == null
        || window.txnFirstOffset() < 0
        || epoch < window.epoch()
        || coordinatorEpoch < window.coordinatorEpoch()
        || (isVersion2 && isLateVersion2Marker(window, epoch))) {
      return 0;
    }
    return log.logEndOffset() - window.txnFirstOffset();
  }

  private static boolean isLateVersion2Marker(ProducerWindow window, short epoch) {
    return window.isOpenIn(epoch) && epoch != Short.MAX_VALUE;
  }
}
