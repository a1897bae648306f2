package dev.tidemark.log.common;

/**
 * Describes the batches that a truncation removes.
 *
 * @param lastOffset inclusive
 * @param firstEpoch the leader epoch of the first batch
 * @param lastEpoch the leader epoch of the last batch
 * @param records the number of records
 * @param recordsBelowHighWatermark how many of them were once below the high watermark
 * @param bytes the size of all batches
 * @param keptBytes the size of the leading batches that were saved as a lost tail
 */
public record RemovedTail(
    long firstOffset,
    long lastOffset,
    int firstEpoch,
    int lastEpoch,
    long records,
    long recordsBelowHighWatermark,
    long bytes,
    long keptBytes) {}
