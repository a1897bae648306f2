package dev.tidemark.partition.request;

import dev.tidemark.log.common.LogId;

/**
 * The size of a replica on this broker.
 *
 * @param closedBytes the size without the active segment
 * @param offsetLag how far the log end offset is behind the high watermark
 */
public record ReplicaSize(LogId id, long sizeInBytes, long closedBytes, long offsetLag) {}
