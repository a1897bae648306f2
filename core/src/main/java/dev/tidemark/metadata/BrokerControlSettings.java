package dev.tidemark.metadata;

/**
 * What the controller needs to know to look after brokers.
 *
 * @param clusterId the id brokers must name; empty = any
 * @param sessionTimeoutMs broker.session.timeout.ms: silence that fences; at least 1
 * @param maxSessionTimeoutMs the longest session that a broker gets by registering a longer one,
 *     and the timeout for brokers that are slow rather than silent; at least {@code
 *     sessionTimeoutMs}
 * @param fastFencing tidemark.fencing.fast: whether a refused connection counts as a proof
 * @param autoRebalance auto.leader.rebalance.enable
 * @param rebalanceIntervalMs leader.imbalance.check.interval.seconds, in milliseconds; at least 1
 * @param standalone whether the only broker runs in the controller's process
 */
public record BrokerControlSettings(
    String clusterId,
    long sessionTimeoutMs,
    long maxSessionTimeoutMs,
    boolean fastFencing,
    boolean autoRebalance,
    long rebalanceIntervalMs,
    boolean standalone) {

  /** The default broker.session.timeout.ms of Kafka and of Tidemark 0.1.0. */
  public static final int KAFKA_SESSION_TIMEOUT_MS = 9_000;

  /** The part of a session that is left for clocks of different speed. */
  private static final int LEASE_MARGIN_DIVISOR = 9;

  /** How long a broker may lead after a heartbeat that is acknowledged: less than a session. */
  public static long leaseMs(long sessionMs) {
    return sessionMs - Math.max(1, sessionMs / LEASE_MARGIN_DIVISOR);
  }
}
