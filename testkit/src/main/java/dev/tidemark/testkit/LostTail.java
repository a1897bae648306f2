package dev.tidemark.testkit;

/**
 * Records that were in one broker's log but not in the next leader's.
 *
 * @param brokerId the broker whose log had them
 * @param startOffset the first lost offset
 * @param endOffset exclusive; until the lost tail is exact, only the end that other brokers had
 *     seen
 * @param records the number of records; -1 until the lost tail is exact
 * @param exact true once the broker has rejoined and truncated them
 */
public record LostTail(
    String topic,
    int partition,
    int brokerId,
    long startOffset,
    long endOffset,
    long records,
    boolean exact) {}
