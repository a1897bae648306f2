package dev.tidemark.server.contract;

import java.util.Map;

/**
 * The broker properties that every topic's contract depends on.
 *
 * @param racks the rack of each registered broker, by id; the empty string if it has none
 * @param tidemark false for Apache Kafka, which has no lease and no staleness bound
 * @param lease whether no broker has {@code tidemark.leader.lease=off}
 * @param rounds whether any broker lets replica rounds take the place of its lease
 * @param followerReads whether any broker has a {@code replica.selector.class}
 */
public record BrokerFacts(
    Map<Integer, String> racks,
    boolean tidemark,
    boolean lease,
    boolean rounds,
    boolean followerReads) {}
