package dev.tidemark.log;

import dev.tidemark.protocol.BatchHeader;
import org.jspecify.annotations.Nullable;

/**
 * Checks the two header fields that a batch's CRC does not cover: base offset and leader epoch.
 *
 * @param epochs a copy of the log's epochs, which are known from {@code logStartOffset} on
 */
record BatchRules(LeaderEpochs epochs, long logStartOffset) {
  /** Returns why a batch cannot lie in this offset range, or null if it can. */
  @Nullable String violation(BatchHeader batch, long startOffset, long endOffset) {
    if (batch.baseOffset() < startOffset
        || batch.baseOffset() >= endOffset
        || batch.lastOffsetDelta() < 0
        || batch.lastOffset() >= endOffset) {
      return "offsets out of order";
    }
    int epoch = epochs.epochForOffset(batch.lastOffset());
    boolean isKnown = epoch != LeaderEpochs.NONE && batch.lastOffset() >= logStartOffset;
    return isKnown && epoch != batch.leaderEpoch() ? "wrong leader epoch" : null;
  }
}
