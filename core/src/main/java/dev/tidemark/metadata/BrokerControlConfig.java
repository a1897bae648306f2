package dev.tidemark.metadata;

/**
 * The controller's configs for managing brokers.
 *
 * @param clusterId the id that brokers must send; empty accepts any
 * @param sessionTimeoutMs broker.session.timeout.ms: how long without a heartbeat until a broker is
 *     fenced; at least 1
 * @param maxSessionTimeoutMs the longest session that a broker can register, and the timeout for
 *     brokers that send heartbeats but apply no metadata; at least {@code sessionTimeoutMs}
 * @param fastFencing tidemark.fencing.fast: whether refused connections prove that a broker is dead
 * @param autoRebalance auto.leader.rebalance.enable
 * @param rebalanceIntervalMs leader.imbalance.check.interval.seconds, in milliseconds; at least 1
 * @param standalone whether the only broker runs in the controller's process
 */
public record BrokerControlConfig(
    String clusterId,
    long sessionTimeoutMs,
    long maxSessionTimeoutMs,
    boolean fastFencing,
    boolean autoRebalance,
    long rebalanceIntervalMs,
    boolean standalone) {

  /** The default broker.session.timeout.ms of Kafka and of Tidemark 0.1.0. */
  public static final int KAFKA_SESSION_TIMEOUT_MS = 9_000;

  /** One ninth of a session is reserved for clock drift. */
  private static final int LEASE_MARGIN_DIVISOR = 9;

  /** How long a broker may lead after an acknowledged heartbeat; less than a session. */
  public static long leaseMs(long sessionMs) {
    return sessionMs - Math.max(1, sessionMs / LEASE_MARGIN_DIVISOR);
  }
}
