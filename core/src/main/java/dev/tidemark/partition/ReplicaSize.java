package dev.tidemark.partition;

import dev.tidemark.log.LogId;

/**
 * The size of a replica on this broker.
 *
 * @param offsetLag how far the log end offset is behind the high watermark
 */
public record ReplicaSize(LogId id, long sizeInBytes, long offsetLag) {}
