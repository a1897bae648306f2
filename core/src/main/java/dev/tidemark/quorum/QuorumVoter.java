package dev.tidemark.quorum;

import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * A member of the voter set (KIP-853).
 *
 * @param directoryId the id of its metadata log directory: a node whose disk was replaced is a
 *     different voter
 * @param address null for a single voter without a controller listener
 */
public record QuorumVoter(int nodeId, Uuid directoryId, @Nullable QuorumAddress address) {}
