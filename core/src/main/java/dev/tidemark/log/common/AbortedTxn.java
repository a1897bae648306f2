package dev.tidemark.log.common;

/**
 * An aborted transaction (KIP-98).
 *
 * @param firstOffset the offset of its first record
 * @param lastOffset the offset of its abort marker
 * @param lastStableOffset the last stable offset right after the abort
 */
public record AbortedTxn(
    long producerId, long firstOffset, long lastOffset, long lastStableOffset) {}
