package dev.tidemark.api;

import dev.tidemark.shard.Join;
import java.util.List;
import java.util.function.Consumer;

/** Collects the per-partition results of one request, which may arrive in any order. */
public final class PendingResults {
  private final Join join;

  public PendingResults(Runnable whenComplete) {
    this.join = Join.of(1, whenComplete); // allRequested() supplies this arrival
  }

  /** Reserves the next position in {@code results} and returns the callback that fills it. */
  public <T> Consumer<T> nextIn(List<T> results) {
    int index = results.size();
    results.add(null);
    join.expectAnother();
    return result -> {
      results.set(index, result);
      join.arrive();
    };
  }

  /** Call once, after the last {@link #nextIn}. */
  public void allRequested() {
    join.arrive();
  }
}
