package dev.tidemark.log;

/**
 * A segment's entry in a {@link LogSummary}.
 *
 * @param size the size of the complete batches, in bytes
 * @param maxTimestampMs {@link Segment#UNKNOWN} if it must be read from the time index, or -1 if
 *     the records have no timestamps
 * @param offsetOfMaxTimestamp the last offset of the batch with that timestamp
 */
record SegmentSummary(long baseOffset, int size, long maxTimestampMs, long offsetOfMaxTimestamp) {}
