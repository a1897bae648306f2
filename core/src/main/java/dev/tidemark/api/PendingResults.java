package dev.tidemark.api;

import java.util.List;
import java.util.function.Consumer;

/** Collects the per-partition results of one request, which may arrive in any order. */
public final class PendingResults {
  private final Runnable whenComplete;
  private int remaining = 1; // one extra, for the call to allRequested

  public PendingResults(Runnable whenComplete) {
    this.whenComplete = whenComplete;
  }

  /** Reserves the next position in {@code results} and returns the callback that fills it. */
  public <T> Consumer<T> nextIn(List<T> results) {
    int index = results.size();
    results.add(null);
    remaining++;
    return result -> {
      results.set(index, result);
      countDown();
    };
  }

  /** Call once, after the last {@link #nextIn}. */
  public void allRequested() {
    countDown();
  }

  private void countDown() {
    if (--remaining == 0) {
      whenComplete.run();
    }
  }
}
