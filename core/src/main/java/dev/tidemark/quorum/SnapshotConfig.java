package dev.tidemark.quorum;

/**
 * When to take a snapshot of the metadata log.
 *
 * @param maxBytes metadata.log.max.record.bytes.between.snapshots
 * @param maxIntervalMs metadata.log.max.snapshot.interval.ms; 0 disables the time limit
 */
public record SnapshotConfig(long maxBytes, long maxIntervalMs) {
  /** Kafka's defaults. */
  public static final SnapshotConfig DEFAULTS = new SnapshotConfig(20 << 20, 3_600_000);
}
