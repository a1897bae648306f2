package dev.tidemark.testkit;

/**
 * Records that were in one broker's log but not in the next leader's.
 *
 * @param brokerId the broker whose log had the records
 * @param startOffset the first lost offset
 * @param endOffset the offset after the last lost record; until {@code exact} is true, only as far
 *     as other brokers had seen the log
 * @param records the number of records; -1 until {@code exact} is true
 * @param exact true once the broker has rejoined and truncated the records
 */
public record LostTail(
    String topic,
    int partition,
    int brokerId,
    long startOffset,
    long endOffset,
    long records,
    boolean exact) {}
