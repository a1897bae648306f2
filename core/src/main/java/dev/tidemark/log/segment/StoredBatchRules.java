package dev.tidemark.log.segment;

import dev.tidemark.log.epoch.LeaderEpochs;
import dev.tidemark.protocol.batch.BatchHeader;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Validates stored batches, including the header fields that the CRC does not cover.
 *
 * @param epochs a copy of the log's leader epochs, which are reliable from {@code logStartOffset}
 *     on
 */
public record StoredBatchRules(LeaderEpochs epochs, long logStartOffset) {
  /** Checks only the offsets. */
  public static final StoredBatchRules ANY_EPOCH = new StoredBatchRules(new LeaderEpochs(), 0);

  static final String OUT_OF_ORDER = "offsets out of order";

  /** Returns why the header is invalid for this offset range, or null if it is valid. */
  public @Nullable String violation(BatchHeader batch, long startOffset, long endOffset) {
    if (batch.baseOffset() < startOffset
        || batch.baseOffset() >= endOffset
        || batch.lastOffsetDelta() < 0
        || batch.lastOffset() >= endOffset) {
      return OUT_OF_ORDER;
    }
    int epoch = epochs.epochForOffset(batch.lastOffset());
    boolean isKnown = epoch != LeaderEpochs.NONE && batch.lastOffset() >= logStartOffset;
    return isKnown && epoch != batch.leaderEpoch() ? "wrong leader epoch" : null;
  }

  /** Returns why the bytes are not valid batches of this offset range, or null if they are. */
  public @Nullable String violationIn(ByteBuffer batches, long startOffset, long endOffset) {
    BatchHeader batch = new BatchHeader();
    long nextOffset = startOffset;
    for (int at = 0; at < batches.limit(); at += (int) batch.sizeInBytes()) {
      int remaining = batches.limit() - at;
      if (remaining < BatchHeader.SIZE
          || batch.wrap(batches, at).sizeInBytes() < BatchHeader.SIZE
          || batch.sizeInBytes() > remaining) {
        return "invalid batch length";
      }
      String violation = violation(batch, nextOffset, endOffset);
      if (violation != null) {
        return violation;
      }
      if (batch.magic() != BatchHeader.MAGIC_V2 || !batch.crcMatches()) {
        return "wrong magic or CRC";
      }
      nextOffset = batch.lastOffset() + 1;
    }
    return null;
  }
}
