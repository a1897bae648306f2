package dev.tidemark.freshness;

import org.apache.kafka.common.Uuid;

/**
 * Identifies one record permanently, and is the content of a token. A failover can reuse an offset,
 * but not in the same leader epoch.
 *
 * @param leaderEpoch the epoch of the batch that holds {@code offset}
 */
public record Position(Uuid topicId, int partition, long offset, int leaderEpoch) {}
