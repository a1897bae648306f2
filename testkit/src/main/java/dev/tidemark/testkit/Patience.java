package dev.tidemark.testkit;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** How the testkit waits: it asks again and again, and in the end tells what it saw last. */
final class Patience {
  static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

  private static final long PAUSE_NS = 1_000_000;

  private Patience() {}

  /** Returns the first answer that meets the condition; {@code what} names it in the failure. */
  static <T> T await(Supplier<T> question, Predicate<T> condition, String what) {
    return await(DEFAULT_TIMEOUT, question, condition, what, seen -> "last saw " + seen);
  }

  /** The same; {@code explain} turns the last answer into the reason for a timeout. */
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
