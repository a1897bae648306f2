package dev.tidemark.testkit.spi;

import dev.tidemark.testkit.StoredRecord;
import java.util.List;

/**
 * The outcome of the transactions in one replica.
 *
 * @param lastStableOffset the first offset of the oldest open transaction, or the high watermark
 */
public record TransactionIndex(long lastStableOffset, long highWatermark, List<Aborted> aborted) {
  /** An aborted transaction, from its first record to its marker, both inclusive. */
  public record Aborted(long producerId, long firstOffset, long lastOffset) {}

  public boolean isAborted(StoredRecord record) {
    return aborted.stream()
        .anyMatch(one ->
            one.producerId == record.producerId()
                && one.firstOffset <= record.offset()
                && record.offset() <= one.lastOffset);
  }
}
