package dev.tidemark.share;

import dev.tidemark.env.Shard;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.partition.Partitions;
import dev.tidemark.partition.request.PartitionRouter;
import dev.tidemark.shard.ShardCalls;

/** What the share partitions of one data shard have in common. */
public record ShareContext(
    Shard shard,
    MetadataView view,
    Partitions partitions,
    PartitionRouter router,
    ShardCalls<ShareServices> services,
    ShareStats stats) {}
