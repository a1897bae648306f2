package dev.tidemark.quorum;

/**
 * The timeouts of a quorum node, in milliseconds.
 *
 * @param electionTimeoutMs controller.quorum.election.timeout.ms: how long a voter waits without a
 *     leader before it starts an election
 * @param electionBackoffMaxMs controller.quorum.election.backoff.max.ms: the longest backoff
 *     between elections
 * @param fetchTimeoutMs controller.quorum.fetch.timeout.ms: how long a follower waits without a
 *     successful Fetch before it starts an election; a leader resigns after 1.5 times this long
 *     without Fetch requests from a majority
 * @param requestTimeoutMs controller.quorum.request.timeout.ms
 * @param retryBackoffMs controller.quorum.retry.backoff.ms
 * @param fetchMaxWaitMs how long the leader holds a Fetch request that finds no records
 */
public record QuorumTimeouts(
    int electionTimeoutMs,
    int electionBackoffMaxMs,
    int fetchTimeoutMs,
    int requestTimeoutMs,
    int retryBackoffMs,
    int fetchMaxWaitMs) {
  /** Shorter than Kafka's defaults where they delay a failover. */
  public static final QuorumTimeouts DEFAULTS = new QuorumTimeouts(300, 1000, 1000, 2000, 20, 300);
}
