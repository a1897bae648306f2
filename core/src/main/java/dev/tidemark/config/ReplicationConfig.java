package dev.tidemark.config;

import dev.tidemark.replica.fetch.QuotaWindow;
import dev.tidemark.replica.fetch.ReplicaFetcherConfig;
import dev.tidemark.replica.fetch.ReplicaSessionConfig;
import dev.tidemark.replica.isr.LagRule;

/**
 * A broker's replication configs.
 *
 * @param listener the name of the inter-broker listener
 * @param fetching how this broker fetches as a follower
 * @param serving how it serves followers as a leader
 * @param throttling the measurement window of the replication throttles
 * @param lag when a follower counts as in sync
 * @param checkpointIntervalMs {@code replica.high.watermark.checkpoint.interval.ms}
 * @param lostTailMaxBytes {@code tidemark.lost.tail.max.bytes}: how many bytes of truncated records
 *     are kept per partition
 * @param writeBackBytes {@code tidemark.log.writeback.bytes}
 * @param fetchBufferBytes {@code tidemark.replica.fetch.buffer.bytes}, for all shards
 * @param standalone whether this node is the whole cluster, so that no partition has followers
 */
public record ReplicationConfig(
    String listener,
    ReplicaFetcherConfig fetching,
    ReplicaSessionConfig serving,
    QuotaWindow throttling,
    LagRule lag,
    long checkpointIntervalMs,
    long lostTailMaxBytes,
    long writeBackBytes,
    long fetchBufferBytes,
    boolean standalone) {}
