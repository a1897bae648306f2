package dev.tidemark.replica.isr;

import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Sends ISR changes to the controller (AlterPartition, KIP-497). Each proposal is sent once. A
 * proposal that fails may still have been committed, for example if the response was lost; only
 * some errors rule that out.
 */
public interface IsrProposals {
  /**
   * Sends a proposal. {@code reply} is called once on the caller's shard, possibly before this
   * method returns. It receives {@link Errors#REQUEST_TIMED_OUT} if no response arrives in time.
   */
  void propose(IsrProposal proposal, Reply reply);

  /** Receives the outcome of a proposal. */
  @FunctionalInterface
  interface Reply {
    /** {@code committed} is not null if and only if {@code error} is {@link Errors#NONE}. */
    void onReply(Errors error, @Nullable CommittedIsr committed);
  }
}
