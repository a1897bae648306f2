package dev.tidemark.testkit;

import java.util.List;

/** Says what is to have become of the writes of a {@link History}. */
public final class HistoryAssert {
  private final History history;

  HistoryAssert(History history) {
    this.history = history;
  }

  /**
   * Every acknowledged record is readable exactly once: none is {@linkplain History#gone gone},
   * none {@linkplain History#repeated repeated}. A history without an acknowledgement shows
   * nothing, so it fails.
   *
   * <p>A record that the application sends twice, and that is acknowledged twice, is two writes and
   * passes. {@link ClusterAssert#hasEachOnce} finds such duplicates.
   */
  public HistoryAssert hasEachAcknowledgedOnce() {
    if (history.acknowledged().isEmpty()) {
      throw new AssertionError(
          "no write was acknowledged; call recordHistory() before the producer sends, and wait for its answers");
    }
    List<Write> gone = history.gone();
    List<Write> repeated = history.repeated();
    if (!gone.isEmpty() || !repeated.isEmpty()) {
      throw new AssertionError(
          "expected each acknowledged write once; gone are %s, repeated are %s"
              .formatted(gone, repeated));
    }
    return this;
  }
}
