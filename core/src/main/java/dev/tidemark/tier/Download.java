package dev.tidemark.tier;

import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.shard.Failures;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Something that is read from the bucket once for all who need it. It outlives their requests, so a
 * store that is slower than a Fetch's timeout still delivers. Owned by the data shard.
 */
final class Download<T> implements Reply<T> {
  /** A failure stands for this long, so that readers do not hammer the store. */
  static final long RETRY_MS = 1_000;

  private final Shard shard;
  private final Set<Runnable> waiters = new LinkedHashSet<>();
  private @Nullable T value;
  private @Nullable String failure;
  private long doneMs;
  private long usedMs;

  Download(Shard shard) {
    this.shard = shard;
    this.usedMs = nowMs();
  }

  static HistoryException failure(Shard shard, String message) {
    Download<Object> download = new Download<>(shard);
    download.fail(new IOException(message));
    return new HistoryException(download, message);
  }

  T get() throws HistoryException {
    usedMs = nowMs();
    if (value == null) {
      throw new HistoryException(this, failure);
    }
    return value;
  }

  @Nullable T peek() {
    return value;
  }

  boolean isDone() {
    return value != null || failure != null;
  }

  boolean isAwaited() {
    return !waiters.isEmpty();
  }

  boolean isDueForRetry() {
    return failure != null && ageMs() >= RETRY_MS;
  }

  /** The time since it was done. */
  long ageMs() {
    return nowMs() - doneMs;
  }

  long idleMs() {
    return nowMs() - usedMs;
  }

  Runnable await(Runnable action, boolean wasPending) {
    if (isDone()) {
      return shard.timers().schedule(wasPending ? 0 : RETRY_MS, action)::cancel;
    }
    Runnable waiter = () -> action.run(); // distinct even if an action waits twice
    waiters.add(waiter);
    return () -> waiters.remove(waiter);
  }

  @Override
  public void succeed(T result) {
    value = result;
    complete();
  }

  @Override
  public void fail(Throwable cause) {
    failure = String.valueOf(cause.getMessage());
    complete();
  }

  private void complete() {
    doneMs = nowMs();
    usedMs = doneMs;
    Failures.notifyEach(
        List.copyOf(waiters),
        waiter -> {
          if (waiters.remove(waiter)) { // an earlier one may have canceled it
            waiter.run();
          }
        });
  }

  private long nowMs() {
    return shard.clock().monotonicMs();
  }
}
