package dev.tidemark.race;

import org.jetbrains.lincheck.Lincheck;
import org.jetbrains.lincheck.datastructures.StressOptions;

/**
 * Runs tests under Lincheck. {@link #explore} uses its model checker, which switches threads at
 * accesses to shared memory, fewest switches first. It reports a failed assertion or a deadlock
 * with the interleaving. It assumes sequential consistency, so it does not notice a missing {@code
 * volatile}.
 */
public final class Interleavings {
  private static final int ROUNDS = Integer.getInteger("tidemark.rounds", 1);
  private static final int PER_ROUND = 100;

  public interface Action {
    void run() throws Exception;
  }

  private Interleavings() {}

  /** {@code test} must create all state that it changes, and be deterministic. */
  public static void explore(Action test) {
    Lincheck.runConcurrentTest(PER_ROUND * ROUNDS, () -> runUnchecked(test));
  }

  /**
   * Calls the {@code @Operation} methods of a class from freely running threads, and requires
   * results that some order of calls to {@code model} gives. For code with files or timed waits,
   * which the model checker does not support.
   */
  public static void stress(Class<?> operations, Class<?> model) {
    new StressOptions()
        .sequentialSpecification(model)
        .threads(2)
        .actorsPerThread(5)
        .actorsBefore(1)
        .actorsAfter(1)
        .iterations(2 * ROUNDS)
        .invocationsPerIteration(PER_ROUND)
        .minimizeFailedScenario(false)
        .check(operations);
  }

  /** Runs each action on its own thread, waits for all and throws the first failure. */
  public static void inParallel(Action... actions) throws InterruptedException {
    Thread[] threads = new Thread[actions.length];
    Throwable[] failures = new Throwable[actions.length];
    for (int i = 0; i < actions.length; i++) {
      int index = i;
      Action action = actions[i];
      threads[i] =
          new Thread(() -> {
            try {
              action.run();
            } catch (Exception | AssertionError e) {
              failures[index] = e;
            }
          });
    }
    for (Thread thread : threads) {
      thread.start();
    }
    for (Thread thread : threads) {
      thread.join();
    }
    for (Throwable failure : failures) {
      if (failure != null) {
        throw new AssertionError(failure);
      }
    }
  }

  private static void runUnchecked(Action action) {
    try {
      action.run();
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }
}
