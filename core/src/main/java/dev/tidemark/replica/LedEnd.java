package dev.tidemark.replica;

/**
 * A leader's final high watermark in an epoch in which it could report the latest offset. No client
 * has seen a higher one, in that epoch or before.
 */
public record LedEnd(int leaderEpoch, long highWatermark) {}
