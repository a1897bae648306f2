package dev.tidemark.scrub;

/**
 * Asks a broker to check the beginning of an offset range of its replica.
 *
 * @param endOffset exclusive; the replica's high watermark caps it
 * @param withBatches whether to return the valid batches too
 */
public record CheckQuery(
    String topic, int partition, long startOffset, long endOffset, boolean withBatches) {}
