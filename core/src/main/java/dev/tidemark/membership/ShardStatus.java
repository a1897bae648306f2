package dev.tidemark.membership;

import dev.tidemark.metadata.ReplicaReport;
import java.util.List;

/**
 * One data shard's part of a heartbeat.
 *
 * @param metadataOffset the shard has given up all leaderships that the metadata up to this offset
 *     removes
 */
public record ShardStatus(long metadataOffset, List<ReplicaReport> reports) {}
