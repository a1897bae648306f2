package dev.tidemark.testkit;

import org.jspecify.annotations.Nullable;

/**
 * A record in the log of a replica. {@link TidemarkCluster#contents} has its exact bytes and
 * headers.
 *
 * @param batchOffset the offset of the first record of its batch
 * @param leaderEpoch the epoch of the leader that took it
 * @param producerId of an idempotent producer, else -1
 * @param key its bytes read as UTF-8
 * @param value its bytes read as UTF-8
 */
public record StoredRecord(
    long offset,
    long batchOffset,
    int leaderEpoch,
    long timestampMs,
    long producerId,
    @Nullable String key,
    @Nullable String value) {}
