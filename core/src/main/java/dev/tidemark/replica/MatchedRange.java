package dev.tidemark.replica;

/**
 * Offsets in which two replicas were found to match. End offsets are exclusive.
 *
 * @param comparedStartOffset at least {@code startOffset}; one of them has deleted what lies below
 * @param stableOffset every transaction that starts below it ends within the range, so what lies
 *     below it need not be compared again
 */
public record MatchedRange(
    long startOffset, long comparedStartOffset, long endOffset, long stableOffset) {}
