package dev.tidemark.process;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Runs independent steps of a test at the same time, to use every core and to share waits. */
final class Together {
  private Together() {}

  /** Returns the results in order, once all steps have ended. */
  static <T> List<T> call(List<Callable<T>> steps) throws Exception {
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      List<T> results = new ArrayList<>();
      for (Future<T> step : threads.invokeAll(steps)) {
        results.add(step.get());
      }
      return results;
    } finally {
      threads.shutdownNow();
    }
  }
}
