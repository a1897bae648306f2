package dev.tidemark.log.common;

/**
 * The result of a search by timestamp.
 *
 * @param leaderEpoch the leader epoch of the record's batch, or -1
 */
public record TimestampedOffset(long timestampMs, long offset, int leaderEpoch) {}
