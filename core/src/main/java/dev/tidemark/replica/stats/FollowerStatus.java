package dev.tidemark.replica.stats;

/**
 * A leader's view of one follower.
 *
 * @param logEndOffset exclusive; -1 until the follower has fetched in this leader epoch. The lags
 *     are then lower bounds that cover only this epoch
 * @param lagOffsets the distance to the leader's log end offset
 * @param lagBytes the size of the batches that the follower lacks
 * @param lagMs the time since the follower was last caught up; 0 while it is caught up
 * @param applyRate the rate of records that it has fetched and confirmed
 * @param lastFetchAgeMs the time since its broker's last Fetch request for any partition, because a
 *     fetch session omits idle partitions; if there was no request, the time since the leader epoch
 *     started
 */
public record FollowerStatus(
    int brokerId,
    boolean inSync,
    long logEndOffset,
    long lagOffsets,
    long lagBytes,
    long lagMs,
    Throughput applyRate,
    long lastFetchAgeMs) {}
