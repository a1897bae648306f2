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
   * The wall time by which data may be deleted or expired. It is 0, so that nothing is old enough,
   * while the wall clock is in doubt.
   */
  default long expiryMs() {
    return wallMs();
  }

  /** Nanoseconds since an arbitrary moment; never decreases. */
  long monotonicNs();

  /** {@link #monotonicNs()} in whole milliseconds. */
  default long monotonicMs() {
    return monotonicNs() / 1_000_000;
  }
}
