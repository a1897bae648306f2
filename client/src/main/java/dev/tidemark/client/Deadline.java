package dev.tidemark.client;

import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

/** The start and time limit of one call, shared by all its requests. */
record Deadline(Moment start, Duration timeout) {
  private static final long BACKOFF_MS = 20;

  static Deadline after(Duration timeout) {
    return new Deadline(Moment.now(), timeout);
  }

  long remainingMs() {
    return Math.max(0, timeout.toMillis() - (System.nanoTime() - start.monotonicNs()) / 1_000_000);
  }

  void check(String awaited) {
    if (remainingMs() == 0) {
      throw expired(awaited);
    }
  }

  TimeoutException expired(String awaited) {
    return new TimeoutException(
        "Timed out after %d ms waiting for %s. Check that the brokers are reachable and the partition has a leader and min ISR."
            .formatted(timeout.toMillis(), awaited));
  }

  void backOff(String awaited) {
    try {
      Thread.sleep(Math.min(BACKOFF_MS, remainingMs()));
    } catch (InterruptedException e) {
      throw new InterruptException(e);
    }
    check(awaited);
  }

  <T> T await(Future<T> future, String awaited) {
    T value = poll(future, Long.MAX_VALUE);
    if (value == null) {
      throw expired(awaited);
    }
    return value;
  }

  /** Returns null if the future is not complete after {@code waitMs}, or at the deadline. */
  <T> @Nullable T poll(Future<T> future, long waitMs) {
    try {
      return future.get(Math.min(waitMs, remainingMs()), TimeUnit.MILLISECONDS);
    } catch (java.util.concurrent.TimeoutException e) {
      return null;
    } catch (InterruptedException e) {
      throw new InterruptException(e);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException cause
          ? cause
          : new KafkaException(e.getCause());
    }
  }
}
