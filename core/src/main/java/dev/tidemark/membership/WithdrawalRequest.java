package dev.tidemark.membership;

import java.util.List;

/**
 * A replica's request to leave the ISR and ELR.
 *
 * @param fetchedEpoch the last leader epoch in which it had a role; -1 for none
 * @param mayBeIntact whether its log may still reopen complete; if so, it stays when an election
 *     needs its vote
 * @param isolatedPeers for an isolated leader, the followers on its side of the network partition,
 *     which leave with it
 */
public record WithdrawalRequest(
    int fetchedEpoch, boolean mayBeIntact, List<Integer> isolatedPeers) {}
