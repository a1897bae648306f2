package dev.tidemark.repair.compare;

/**
 * A replica that a leader's comparison found to differ or could not read. Component names are part
 * of the wire format.
 *
 * @param brokerId the replica's broker
 * @param offset the first offset that differs or cannot be read
 * @param timestampMs when the state was reached, on the leader's wall clock
 */
public record ReplicaDifference(
    String topic,
    int partition,
    int brokerId,
    int leaderId,
    long offset,
    State state,
    long timestampMs) {
  /** The progress of the repair. */
  public enum State {
    /** Neither side has a majority. The follower stays out of the ISR and keeps its log. */
    NO_MAJORITY,
    /** A majority has different records. The replica leaves ISR and ELR and is copied again. */
    REPAIRING,
    /** A batch or an index cannot be read, so the comparison waits for the scrubber. */
    UNREADABLE,
    /** The replica matches again. */
    REPAIRED
  }

  /** One sentence for operators. */
  public String describe() {
    return switch (state) {
      case NO_MAJORITY ->
          "Broker %d differs from its leader, broker %d, at offset %d, and no majority of the replicas says which is right."
              .formatted(brokerId, leaderId, offset);
      case REPAIRING ->
          "Broker %d differs from a majority of the replicas at offset %d, and is copied again from there."
              .formatted(brokerId, offset);
      case UNREADABLE ->
          "Broker %d cannot read its log at offset %d, so the replicas cannot be compared."
              .formatted(brokerId, offset);
      case REPAIRED ->
          "Broker %d differed from the other replicas at offset %d, and matches them again."
              .formatted(brokerId, offset);
    };
  }
}
