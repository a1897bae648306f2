package dev.tidemark.testkit;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Polls until a condition holds. On timeout, it fails with the last value. */
final class Polling {
  static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

  private static final long INTERVAL_NS = 1_000_000;

  private Polling() {}

  /**
   * Returns the first value that meets the condition; {@code description} names it in the failure.
   */
  static <T> T await(Supplier<T> probe, Predicate<T> condition, String description) {
    return await(DEFAULT_TIMEOUT, probe, condition, description, seen -> "last saw " + seen);
  }

  /** As above; {@code explain} turns the last value into the reason for a timeout. */
  static <T> T await(
      Duration timeout,
      Supplier<T> probe,
      Predicate<T> condition,
      String description,
      Function<T, String> explain) {
    long deadlineNs = System.nanoTime() + timeout.toNanos();
    while (true) {
      T seen = probe.get();
      if (condition.test(seen)) {
        return seen;
      }
      if (System.nanoTime() - deadlineNs > 0) {
        throw new AssertionError(
            "Timed out after %s waiting for %s: %s"
                .formatted(
                    timeout.toMillisPart() == 0
                        ? timeout.toSeconds() + " s"
                        : timeout.toMillis() + " ms",
                    description,
                    explain.apply(seen)));
      }
      LockSupport.parkNanos(INTERVAL_NS);
    }
  }
}
