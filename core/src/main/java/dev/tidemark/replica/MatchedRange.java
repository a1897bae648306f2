package dev.tidemark.replica;

/**
 * An offset range in which two replicas were found to match. End offsets are exclusive.
 *
 * @param comparedStartOffset at least {@code startOffset}; one of the replicas has deleted the
 *     records below it
 * @param stableOffset every transaction that starts below it ends within the range, so the records
 *     below it need not be compared again
 */
public record MatchedRange(
    long startOffset, long comparedStartOffset, long endOffset, long stableOffset) {}
