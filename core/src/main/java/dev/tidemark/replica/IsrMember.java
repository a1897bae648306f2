package dev.tidemark.replica;

/**
 * A member of a proposed ISR.
 *
 * @param brokerEpoch the broker epoch that it fetched with; -1 if it has not fetched yet, which the
 *     controller does not check (KIP-903)
 */
public record IsrMember(int brokerId, long brokerEpoch) {}
