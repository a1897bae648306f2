package dev.tidemark.scrub;

/**
 * A request to scan the first part of an offset range of a broker's replica.
 *
 * @param endOffset exclusive; capped at the replica's log end offset
 * @param withBatches whether to return the valid batches too
 */
public record CheckQuery(
    String topic, int partition, long startOffset, long endOffset, boolean withBatches) {}
