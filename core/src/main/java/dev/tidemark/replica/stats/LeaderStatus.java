package dev.tidemark.replica.stats;

import java.util.List;

/**
 * The partition state that only the leader knows.
 *
 * @param isr the committed ISR
 * @param replicationFactor without the replicas that a reassignment adds; 0 from a 0.1.0 broker
 * @param underMinIsr whether {@code acks=all} is rejected
 * @param commitLatencyMs a moving average of the time from append to commit; 0 without recent
 *     writes
 * @param stalledMs how long the high watermark has been stuck below the log end offset
 */
public record LeaderStatus(
    List<Integer> isr,
    int replicationFactor,
    boolean underMinIsr,
    Throughput writeRate,
    double commitLatencyMs,
    long stalledMs,
    List<FollowerStatus> followers) {}
