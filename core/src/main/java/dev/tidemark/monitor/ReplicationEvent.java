package dev.tidemark.monitor;

/**
 * A change of one partition. Each broker records the whole cluster's elections and ISR changes, and
 * its own truncations.
 *
 * @param timestampMs the recording broker's wall clock
 * @param brokerId the broker that was elected, stopped leading, left or joined the ISR, or
 *     truncated its log
 * @param description a human-readable sentence
 */
public record ReplicationEvent(
    long timestampMs,
    Kind kind,
    String topic,
    int partition,
    int leaderEpoch,
    int brokerId,
    String description) {
  /** What changed. */
  public enum Kind {
    ELECTION,
    UNCLEAN_ELECTION,
    NO_LEADER,
    ISR_SHRINK,
    ISR_EXPAND,
    TRUNCATION
  }
}
