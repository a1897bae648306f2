package dev.tidemark.testing;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;

/** Waits for a change that other threads or processes make without notification. */
public final class Await {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final long POLL_INTERVAL_MS = 50;

  private Await() {}

  /** Polls {@code condition}; a failed request of a Kafka client counts as false. */
  public static void until(String what, Callable<Boolean> condition) throws Exception {
    long deadlineNs = System.nanoTime() + TIMEOUT.toNanos();
    Throwable last = null;
    while (System.nanoTime() < deadlineNs) {
      try {
        if (condition.call()) {
          return;
        }
      } catch (ExecutionException e) {
        last = e.getCause();
      }
      Thread.sleep(POLL_INTERVAL_MS);
    }
    throw new AssertionError("Timed out after %s waiting for %s".formatted(TIMEOUT, what), last);
  }
}
