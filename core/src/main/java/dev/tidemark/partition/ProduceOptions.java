package dev.tidemark.partition;

import dev.tidemark.protocol.DecompressionBudget;

/**
 * What all batches of one Produce request have in common.
 *
 * @param acks -1 (all), 0 or 1
 * @param allowsInternalTopics whether the client may write to internal topics
 * @param allowsZstd whether the request version permits zstd
 * @param onShard the decompression budget for validation on the shard
 * @param inBackground the decompression budget for validation in the background
 */
public record ProduceOptions(
    short acks,
    boolean allowsInternalTopics,
    boolean allowsZstd,
    DecompressionBudget onShard,
    DecompressionBudget inBackground) {
  boolean waitsForIsr() {
    return acks == -1;
  }

  boolean expectsResponse() {
    return acks != 0;
  }
}
