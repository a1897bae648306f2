package dev.tidemark.replica.fetch;

/**
 * The window over which a quota is measured. It consists of several spans, of which the newest is
 * still open.
 *
 * @param spans {@code replication.quota.window.num}, at least 1
 * @param spanMs {@code replication.quota.window.size.seconds} in milliseconds, at least 1
 */
public record QuotaWindow(int spans, long spanMs) {
  private static final QuotaWindow DEFAULTS = new QuotaWindow(11, 1_000);

  public QuotaWindow {
    if (spans < 1 || spanMs < 1) {
      throw new IllegalArgumentException(
          "The quota window must not be empty: " + spans + " x " + spanMs);
    }
  }

  /** Kafka's defaults. */
  public static QuotaWindow defaults() {
    return DEFAULTS;
  }

  /** The age at which a span expires. */
  long lengthMs() {
    return spans * spanMs;
  }
}
