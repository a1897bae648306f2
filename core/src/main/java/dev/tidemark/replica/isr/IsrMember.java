package dev.tidemark.replica.isr;

/**
 * A member of a proposed ISR.
 *
 * @param brokerEpoch the broker epoch in its last Fetch request; -1 if it has not fetched yet, in
 *     which case the controller skips the epoch check (KIP-903)
 */
public record IsrMember(int brokerId, long brokerEpoch) {}
