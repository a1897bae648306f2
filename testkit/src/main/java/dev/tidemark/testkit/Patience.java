package dev.tidemark.testkit;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Polls until a condition holds. On timeout, it fails with the last value. */
final class Patience {
  static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

  private static final long PAUSE_NS = 1_000_000;

  private Patience() {}

  /** Returns the first value that meets the condition; {@code description} names it in the failure. */
  static <T> T await(Supplier<T> question, Predicate<T> condition, String what) {
    return await(DEFAULT_TIMEOUT, question, condition, what, seen -> "last saw " + seen);
  }

  /** As above; {@code explain} turns the last value into the reason for a timeout. */
  static <T> T await(
      Duration timeout,
      Supplier<T> question,
      Predicate<T> condition,
      String what,
      Function<T, String> explain) {
    long giveUpNs = System.nanoTime() + timeout.toNanos();
    while (true) {
      T seen = question.get();
      if (condition.test(seen)) {
        return seen;
      }
      if (System.nanoTime() - giveUpNs > 0) {
        throw new AssertionError(
            "Timed out after %s waiting for %s: %s"
                .formatted(
                    timeout.toMillisPart() == 0
                        ? timeout.toSeconds() + " s"
                        : timeout.toMillis() + " ms",
                    what,
                    explain.apply(seen)));
      }
      LockSupport.parkNanos(PAUSE_NS);
    }
  }
}
