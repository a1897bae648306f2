package dev.tidemark.quorum;

import org.apache.kafka.common.Uuid;

/**
 * The state that DescribeQuorum reports.
 *
 * @param directoryId the id of the log directory that holds this node's metadata log
 * @param highWatermark the end of the committed records, exclusive
 * @param logEndOffset the end of the written records, exclusive
 */
public record QuorumState(
    int leaderId, int leaderEpoch, Uuid directoryId, long highWatermark, long logEndOffset) {}
