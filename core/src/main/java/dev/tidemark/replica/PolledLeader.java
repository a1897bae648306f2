package dev.tidemark.replica;

import dev.tidemark.log.epoch.EpochEnd;

/**
 * The result of {@link FollowerStep#POLL_LOG_START}.
 *
 * @param epochEnd where the follower's last epoch ends in the leader's log
 * @param mayRestart see {@link PartitionLeader#needsOnlyIsr}
 */
public record PolledLeader(long logStartOffset, EpochEnd epochEnd, boolean mayRestart) {}
