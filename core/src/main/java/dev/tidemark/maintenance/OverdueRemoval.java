package dev.tidemark.maintenance;

/**
 * Records that a replica should have removed, but still has. The component names are part of the
 * wire format.
 *
 * @param isCompaction false for retention
 * @param overdueMs since this broker first found it due without making progress
 * @param obstacle the name of an {@link Obstacle}; text, so that later releases can add some
 */
public record OverdueRemoval(
    String topic, int partition, boolean isCompaction, long overdueMs, String obstacle) {
  /** What keeps the records. */
  public enum Obstacle {
    /** Neither the lease nor a replica round confirms the leader. */
    UNCONFIRMED_LEADER,
    /** The oldest segment ends above the high watermark. */
    UNCOMMITTED,
    /** The records have expired by the cluster's clock, but not by this broker's. */
    SLOW_CLOCK,
    /** The oldest segment has a timestamp far in the future. */
    FUTURE_TIMESTAMP,
    CLEANER_DISABLED,
    /** The pass is running, or waits for its turn, a comparison or a move. */
    CLEANER_BUSY,
    /** The last attempt has failed. */
    FAILURE
  }
}
