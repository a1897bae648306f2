package dev.tidemark.log.segment;

/**
 * Where a truncated segment ends.
 *
 * @param position that of the first batch to remove
 * @param endOffset the offset after the last remaining batch. A log never ends in a compaction gap:
 *     no file would record that end, so the next startup would find the log shortened.
 */
public record SegmentBoundary(int position, long endOffset) {}
