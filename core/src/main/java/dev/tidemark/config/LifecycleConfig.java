package dev.tidemark.config;

/**
 * The configs for a broker's registration and heartbeats. Times are in milliseconds.
 *
 * @param clusterId the cluster that the broker's log directories belong to
 * @param sessionTimeoutMs broker.session.timeout.ms
 * @param heartbeatIntervalMs broker.heartbeat.interval.ms
 * @param registrationTimeoutMs initial.broker.registration.timeout.ms
 * @param interBrokerListener the listener on which the controller may probe this broker
 * @param standalone whether this node is the whole cluster
 */
public record LifecycleConfig(
    String clusterId,
    int sessionTimeoutMs,
    int heartbeatIntervalMs,
    int registrationTimeoutMs,
    String interBrokerListener,
    boolean standalone) {}
