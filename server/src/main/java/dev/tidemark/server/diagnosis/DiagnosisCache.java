package dev.tidemark.server.diagnosis;

import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Shares one diagnosis among all who poll, and renews it in the background so that they do not wait
 * for frozen brokers. Does nothing while nobody polls. Thread-safe.
 */
final class DiagnosisCache {
  private static final long MIN_INTERVAL_MS = 2_000;
  private static final long MAX_INTERVAL_MS = 30_000;

  /** The work grows with the partitions, so the interval does too. */
  private static final long INTERVAL_MS_PER_PARTITION = 5;

  /** A result that is overdue by more than this could hide a failure, so callers wait instead. */
  private static final long MAX_OVERDUE_MS = 8_000;

  private final Supplier<CompletableFuture<Examination>> source;
  private final LongSupplier clockMs;
  private @Nullable CompletableFuture<Examination> running;
  private @Nullable Examination latest;
  private long dueMs;

  DiagnosisCache(Supplier<CompletableFuture<Examination>> source, LongSupplier clockMs) {
    this.source = source;
    this.clockMs = clockMs;
  }

  synchronized CompletableFuture<Examination> get() {
    long overdueMs = clockMs.getAsLong() - dueMs;
    if (running == null || (running.isDone() && (latest == null || overdueMs >= 0))) {
      running = source.get().whenComplete((result, failure) -> onDone(result));
    }
    return latest != null && overdueMs <= MAX_OVERDUE_MS
        ? CompletableFuture.completedFuture(latest)
        : running;
  }

  private synchronized void onDone(@Nullable Examination result) {
    latest = result;
    long intervalMs = result == null ? 0 : result.partitions() * INTERVAL_MS_PER_PARTITION;
    dueMs = clockMs.getAsLong() + Math.max(MIN_INTERVAL_MS, Math.min(intervalMs, MAX_INTERVAL_MS));
  }
}
