package dev.tidemark.server.contract;

import java.util.Map;

/**
 * What the brokers contribute to every topic's contract.
 *
 * @param racks by id of each registered broker; the empty string for none
 * @param tidemark false for Apache Kafka, which has no lease and no staleness bound
 * @param lease whether all have {@code tidemark.leader.lease=on}
 * @param followerReads whether any has a {@code replica.selector.class}
 */
public record BrokerFacts(
    Map<Integer, String> racks, boolean tidemark, boolean lease, boolean followerReads) {}
