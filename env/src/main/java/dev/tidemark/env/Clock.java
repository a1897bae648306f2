package dev.tidemark.env;

/**
 * The core's source of time. The wall clock supplies timestamps for records and for display, and
 * may jump. The monotonic clock measures durations; it never goes backwards, and its origin is
 * arbitrary.
 */
public interface Clock {
  /** Milliseconds since the Unix epoch. */
  long wallMs();

  /**
   * The wall time by which data may be deleted or expired: the earlier of this node's and the
   * cluster's, if they disagree. It is 0, so that nothing is old enough, until the latter is known.
   */
  default long expiryMs() {
    return wallMs();
  }

  /** The likeliest wall time: the cluster's, if this node's disagrees. Never delete by it. */
  default long clusterMs() {
    return wallMs();
  }

  /** Nanoseconds since an arbitrary moment; never decreases. */
  long monotonicNs();

  /** {@link #monotonicNs()} in whole milliseconds. */
  default long monotonicMs() {
    return monotonicNs() / 1_000_000;
  }
}
