package dev.tidemark.membership;

import java.util.List;

/**
 * What a replica states when it asks to leave ISR and ELR.
 *
 * @param fetchedEpoch the last leader epoch in which it had a role; -1 for none
 * @param mayBeIntact its log may still reopen complete, so it stays if an election needs its vote
 * @param isolatedPeers of an isolated leader, the followers on its side, which leave with it
 */
public record WithdrawalRequest(
    int fetchedEpoch, boolean mayBeIntact, List<Integer> isolatedPeers) {}
