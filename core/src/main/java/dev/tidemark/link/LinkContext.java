package dev.tidemark.link;

import dev.tidemark.env.Shard;
import dev.tidemark.log.common.LogId;
import dev.tidemark.replica.fetch.ReplicaFetcherConfig;
import dev.tidemark.tier.Tiers;
import java.util.Map;

/**
 * What the mirrors of one data shard share.
 *
 * @param fetching the followers' fetch sizes and timeouts, which mirrors use too
 * @param truncations the last attempt of each mirror that has not copied since
 */
record LinkContext(
    int nodeId,
    Shard shard,
    ReplicaFetcherConfig fetching,
    LinkDialers dialers,
    EpochRequests epochs,
    Tiers tiers,
    Map<LogId, MirrorTruncation.Attempt> truncations) {}
