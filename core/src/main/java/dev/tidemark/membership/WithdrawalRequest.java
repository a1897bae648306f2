package dev.tidemark.membership;

import java.util.List;

/**
 * A replica's request to leave the ISR and ELR.
 *
 * @param fetchedEpoch the last leader epoch in which the replica was a leader or follower; -1 for
 *     none
 * @param mayBeIntact whether its log may still be reopened without loss; if so, the controller
 *     rejects a leader's withdrawal while an election would need its log
 * @param isolatedPeers for an isolated leader, the followers on its side of the network partition,
 *     which leave with it
 */
public record WithdrawalRequest(
    int fetchedEpoch, boolean mayBeIntact, List<Integer> isolatedPeers) {}
