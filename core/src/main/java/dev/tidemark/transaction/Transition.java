package dev.tidemark.transaction;

import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The decision of {@link TransactionRules} on a request. */
sealed interface Transition {
  Transition UNCHANGED = new Respond(Errors.NONE);

  /** Respond without a write. */
  record Respond(Errors error) implements Transition {}

  /** Write the record, and respond once it is committed. */
  record Write(TransactionRecord next) implements Transition {}

  /** Abort the open transaction with this record, then decide again. */
  record AbortFirst(TransactionRecord abort) implements Transition {}

  /** Allocate a producer id, then decide again. */
  record NeedsProducerId() implements Transition {}

  /**
   * The rule for one request. It is never evaluated while its transactional id has a pending write
   * or pending markers.
   */
  @FunctionalInterface
  interface Rule {
    /**
     * Decides what to do with the request, given the committed state.
     *
     * @param current null if the transactional id is unknown
     * @param newProducerId -1 until the rule has requested one
     */
    Transition decide(@Nullable TransactionRecord current, long newProducerId, long nowMs);
  }
}
