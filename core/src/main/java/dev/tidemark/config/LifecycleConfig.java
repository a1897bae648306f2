package dev.tidemark.config;

/**
 * How a broker stands to its controller. Times are in milliseconds.
 *
 * @param clusterId the cluster its folders belong to
 * @param sessionTimeoutMs broker.session.timeout.ms
 * @param heartbeatIntervalMs broker.heartbeat.interval.ms
 * @param registrationTimeoutMs initial.broker.registration.timeout.ms
 * @param interBrokerListener where the controller may probe this broker
 * @param standalone whether this node is the whole cluster
 */
public record LifecycleConfig(
    String clusterId,
    int sessionTimeoutMs,
    int heartbeatIntervalMs,
    int registrationTimeoutMs,
    String interBrokerListener,
    boolean standalone) {}
