package dev.tidemark.testkit;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** How the testkit waits: it asks again and again, and in the end tells what it saw last. */
final class Patience {
  private static final int SECONDS = 30;
  private static final long PAUSE_NS = 1_000_000;

  private Patience() {}

  /** Returns the first answer that meets the condition; {@code what} names it in the failure. */
  static <T> T await(Supplier<T> question, Predicate<T> condition, String what) {
    long giveUpNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS);
    while (true) {
      T seen = question.get();
      if (condition.test(seen)) {
        return seen;
      }
      if (System.nanoTime() - giveUpNs > 0) {
        throw new AssertionError(
            "%s did not come to what was waited for within %d s; at last: %s"
                .formatted(what, SECONDS, seen));
      }
      LockSupport.parkNanos(PAUSE_NS);
    }
  }
}
