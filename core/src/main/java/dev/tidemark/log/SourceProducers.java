package dev.tidemark.log;

import dev.tidemark.log.producer.ProducerWindow;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.protocol.batch.BatchHeader;

/**
 * Forgets another cluster's producers where a log's leader epochs show a promotion. That needs
 * neither a marker nor the topic's configs, so it also holds in a replay and in a mirror of the
 * log. It goes by the epoch cache, since no CRC covers a batch's epoch.
 */
final class SourceProducers {
  private SourceProducers() {}

  /** Call before the producer state takes a batch. {@code previousEndOffset} is exclusive. */
  static void forgetBefore(BatchHeader batch, long previousEndOffset, LogState state) {
    if (state.epochs().latest() < TopicLink.PROMOTION_EPOCHS) {
      return;
    }
    if (state.epochs().hasPromotionIn(previousEndOffset, batch.lastOffset())) {
      state.producers.forgetIdle();
    }
    if (batch.isControl() || batch.recordCount() == 0) {
      return; // the promotion's abort markers may still follow
    }
    // The promoted leader has not aborted a transaction whose records it never had.
    ProducerWindow open = state.producers.oldestOpen();
    while (open != null
        && state.epochs().epochForOffset(open.txnFirstOffset()) >= 0
        && state.epochs().hasPromotionIn(open.txnFirstOffset() + 1, batch.lastOffset())) {
      state.producers.forget(open.producerId());
      open = state.producers.oldestOpen();
    }
  }
}
