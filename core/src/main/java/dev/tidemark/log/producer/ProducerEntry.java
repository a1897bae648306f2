package dev.tidemark.log.producer;

/**
 * A log's state for one idempotent producer.
 *
 * @param epoch the latest producer epoch
 * @param lastSequence the sequence of its last record, or -1
 * @param lastTimestampMs the max timestamp of its last batch
 * @param coordinatorEpoch the coordinator epoch of its last marker, or -1
 * @param currentTxnFirstOffset the first offset of its open transaction, or -1
 */
public record ProducerEntry(
    long producerId,
    short epoch,
    int lastSequence,
    long lastTimestampMs,
    int coordinatorEpoch,
    long currentTxnFirstOffset) {}
