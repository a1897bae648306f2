package dev.tidemark.link;

import dev.tidemark.env.Shard;
import dev.tidemark.replica.fetch.ReplicaFetcherConfig;

/**
 * What the mirrors of one data shard share.
 *
 * @param fetching the followers' fetch sizes and timeouts, which mirrors use too
 */
record LinkContext(
    int nodeId,
    Shard shard,
    ReplicaFetcherConfig fetching,
    LinkDialers dialers,
    EpochRequests epochs) {}
