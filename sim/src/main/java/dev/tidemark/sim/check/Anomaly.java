package dev.tidemark.sim.check;

import java.util.Locale;

/** The anomalies that clients must not observe, with the names from Jepsen's Kafka tests. */
public enum Anomaly {
  /** Two different records were reported at one offset. */
  INCONSISTENT_OFFSETS,
  /** A record is stored at two offsets. */
  DUPLICATE,
  /** An acknowledged record is missing. */
  LOST_WRITE,
  /** A consumer skipped a record. */
  POLL_SKIP,
  /** A consumer received an earlier record than the previous one. */
  NONMONOTONIC_POLL,
  /** A producer's later record has an earlier offset. */
  NONMONOTONIC_SEND,
  /** A stored record was never delivered to a consumer. */
  UNSEEN;

  /** The name used in reports: lower case, with dashes. */
  public String word() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
