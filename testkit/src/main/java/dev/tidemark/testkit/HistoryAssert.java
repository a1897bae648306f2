package dev.tidemark.testkit;

import java.util.List;

/** Assertions about the writes in a {@link History}. */
public final class HistoryAssert {
  private final History history;

  HistoryAssert(History history) {
    this.history = history;
  }

  /**
   * Asserts that every acknowledged record is readable exactly once: none is {@linkplain
   * History#gone gone}, and none {@linkplain History#repeated repeated}. Fails if no write was
   * acknowledged, since the assertion would then prove nothing.
   *
   * <p>If the application sends a record twice and both sends are acknowledged, they are two
   * separate writes, and the assertion passes. {@link ClusterAssert#hasEachOnce} finds such
   * duplicates.
   */
  public HistoryAssert hasEachAcknowledgedOnce() {
    if (history.acknowledged().isEmpty()) {
      throw new AssertionError(
          "no write was acknowledged; call recordHistory() before the producer sends, and wait for the responses");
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
