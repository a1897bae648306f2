package dev.tidemark.replica.isr;

import java.util.List;

/** The controller's response to an {@link IsrProposal} that it accepted. */
public record CommittedIsr(int leaderEpoch, int partitionEpoch, List<Integer> isr) {
  public CommittedIsr {
    isr = List.copyOf(isr);
  }
}
