package dev.tidemark.replica.losttail;

/**
 * A follower's latest view of its leader's log.
 *
 * @param logEndOffset the leader's log end offset, exclusive; -1 if it was never reported
 * @param seenMs when it was reported, on this broker's monotonic clock
 * @param copiedAll whether the leader had stopped appending and this replica has its whole log
 */
public record SeenLeader(
    int leaderId, int leaderEpoch, long logEndOffset, long seenMs, boolean copiedAll) {}
