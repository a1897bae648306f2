package dev.tidemark.replica.isr;

import dev.tidemark.log.common.LogId;
import java.util.List;

/**
 * An ISR that a leader proposes to the controller. It is committed only if the leader epoch and the
 * partition epoch are still current.
 */
public record IsrProposal(LogId id, int leaderEpoch, int partitionEpoch, List<IsrMember> isr) {
  public IsrProposal {
    isr = List.copyOf(isr);
  }
}
