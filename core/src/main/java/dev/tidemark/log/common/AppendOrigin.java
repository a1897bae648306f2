package dev.tidemark.log.common;

/** The source of appended records, which determines how they are validated. */
public enum AppendOrigin {
  /** A Produce request, which is fully validated. */
  CLIENT,
  /** A group or transaction coordinator. Control batches are allowed. */
  COORDINATOR,
  /** Like {@link #COORDINATOR}, but the append may throw {@link SegmentRollingException}. */
  TRANSACTION_MARKER,
  /** The metadata log. Only the offset and the leader epoch are assigned. */
  METADATA,
  /** A leader's Fetch response. Offsets and leader epochs are kept. */
  REPLICATION
}
