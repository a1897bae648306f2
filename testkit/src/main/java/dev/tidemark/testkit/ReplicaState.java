package dev.tidemark.testkit;

/**
 * The offsets of the replica on one broker.
 *
 * @param brokerId the broker
 * @param logEndOffset the offset of the next record to be appended
 * @param highWatermark the replica's high watermark; all records below it are committed
 */
public record ReplicaState(int brokerId, long logEndOffset, long highWatermark) {}
