package dev.tidemark.membership;

import dev.tidemark.metadata.ReplicaReport;
import java.util.List;

/**
 * What one data shard contributes to a heartbeat.
 *
 * @param metadataOffset the shard has stopped leading whatever the metadata up to here take from it
 */
public record ShardStatus(long metadataOffset, List<ReplicaReport> reports) {}
