package dev.tidemark.testkit;

import org.jspecify.annotations.Nullable;

/**
 * A record in the log of a replica. {@link TidemarkCluster#contents} has its exact bytes and
 * headers.
 *
 * @param batchOffset the base offset of its batch
 * @param leaderEpoch the epoch of the leader that appended it
 * @param producerId the id of an idempotent producer, else -1
 * @param key the key, decoded as UTF-8
 * @param value the value, decoded as UTF-8
 */
public record StoredRecord(
    long offset,
    long batchOffset,
    int leaderEpoch,
    long timestampMs,
    long producerId,
    @Nullable String key,
    @Nullable String value) {}
