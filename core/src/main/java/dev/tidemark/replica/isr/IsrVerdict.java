package dev.tidemark.replica.isr;

import org.apache.kafka.common.protocol.Errors;

/** What a leader does after the controller's response to an ISR proposal. */
public enum IsrVerdict {
  /** The proposal is now the ISR. */
  COMMITTED,

  /** The proposal was not committed and never will be, so the committed ISR stays. */
  ABANDON,

  /** The outcome is unknown, so the proposal is resent after a backoff. */
  RETRY,

  /**
   * The controller's partition state differs from the leader's, and newer metadata will resolve
   * that. Until then, the leader must assume that the proposal may have been committed.
   */
  AWAIT_METADATA;

  public static IsrVerdict of(Errors error) {
    return switch (error) {
      case NONE -> COMMITTED;
      case OPERATION_NOT_ATTEMPTED, INELIGIBLE_REPLICA -> ABANDON;
      case UNKNOWN_TOPIC_OR_PARTITION,
          UNKNOWN_TOPIC_ID,
          FENCED_LEADER_EPOCH,
          INVALID_UPDATE_VERSION,
          INVALID_REQUEST,
          NEW_LEADER_ELECTED ->
          AWAIT_METADATA;
      // NOT_CONTROLLER, STALE_BROKER_EPOCH, timeouts, broken connections and unexpected errors.
      default -> RETRY;
    };
  }
}
