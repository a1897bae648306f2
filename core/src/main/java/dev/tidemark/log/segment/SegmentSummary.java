package dev.tidemark.log.segment;

import org.jspecify.annotations.Nullable;

/**
 * A segment's entry in a {@code LogSummary}.
 *
 * @param size the size of the complete batches, in bytes
 * @param maxTimestampMs {@link Segment#UNKNOWN} if it must be read from the time index, or -1 if
 *     the records have no timestamps
 * @param offsetOfMaxTimestamp the last offset of the batch with that timestamp
 * @param txnSums null if unknown; no checkpoint stores them
 */
public record SegmentSummary(
    long baseOffset,
    int size,
    long maxTimestampMs,
    long offsetOfMaxTimestamp,
    @Nullable TxnIndexSums txnSums) {}
