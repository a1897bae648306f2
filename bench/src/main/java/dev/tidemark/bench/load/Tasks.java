package dev.tidemark.bench.load;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;

/** Runs blocking clients on daemon threads, so that a stuck client cannot hold up the exit. */
public final class Tasks {
  /** The longest wait for a broker, after which a client is considered stuck. */
  public static final int TIMEOUT_SECONDS = 90;

  private static final ExecutorService THREADS =
      Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task);
        thread.setDaemon(true);
        return thread;
      });

  private Tasks() {}

  public static <T> Future<T> start(Callable<T> task) {
    return THREADS.submit(task);
  }

  /** Runs a loop on another thread. The loop ends with an exception when its socket closes. */
  static void inBackground(Callable<?> loop) {
    var _ = start(loop);
  }

  /**
   * Runs tasks concurrently, and returns their results in order. {@code seconds} is their expected
   * duration, which is added to the timeout.
   */
  public static <T> List<T> all(double seconds, List<Callable<T>> tasks) throws Exception {
    long limit = (long) seconds + TIMEOUT_SECONDS;
    List<T> results = new ArrayList<>();
    for (Future<T> task : THREADS.invokeAll(tasks, limit, TimeUnit.SECONDS)) {
      if (task.isCancelled()) {
        throw new TimeoutException("A client did not finish within " + limit + " s");
      }
      results.add(task.get());
    }
    return results;
  }

  public static void parkUntil(long dueNs) {
    for (long nowNs = System.nanoTime(); nowNs < dueNs; nowNs = System.nanoTime()) {
      LockSupport.parkNanos(dueNs - nowNs);
    }
  }
}
