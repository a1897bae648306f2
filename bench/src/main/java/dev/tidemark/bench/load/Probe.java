package dev.tidemark.bench.load;

import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.common.protocol.Errors;

/**
 * Repeats one request, and measures how the service is interrupted. Unlike Kafka's clients, it
 * hides no error behind a retry.
 */
public final class Probe implements AutoCloseable {
  private static final long INTERVAL_MS = 20;

  private final Map<String, Integer> failures = new TreeMap<>();
  private final Future<?> task;
  private long lastSuccessNs = System.nanoTime();
  private long longestPauseNs;

  /**
   * What probes have seen.
   *
   * @param failures the number of failed requests, by cause
   * @param longestPauseMs the longest time without a success, including one that has not ended
   */
  public record Outcome(Map<String, Integer> failures, double longestPauseMs) {
    /** Combines what these probes have seen so far. */
    public static Outcome of(List<Probe> probes) {
      Map<String, Integer> failures = new TreeMap<>();
      List<Outcome> all = probes.stream().map(Probe::outcome).toList();
      all.forEach(one -> one.failures.forEach((why, n) -> failures.merge(why, n, Integer::sum)));
      return new Outcome(
          failures, Collections.max(all.stream().map(Outcome::longestPauseMs).toList()));
    }

    public int failed() {
      return failures.values().stream().mapToInt(Integer::intValue).sum();
    }
  }

  /** Starts at once. {@code locator} finds the broker, and is called again after each failure. */
  public Probe(Call call, Callable<Endpoint> locator) {
    task = Tasks.start(() -> repeat(call, locator));
  }

  private Void repeat(Call call, Callable<Endpoint> locator) throws Exception {
    while (true) { // until close() interrupts the thread
      try (Wire wire = new Wire(locator.call())) {
        Errors error;
        while ((error = call.exchange(wire)) == Errors.NONE) {
          onSuccess();
          Thread.sleep(INTERVAL_MS);
        }
        onFailure(error.name());
      } catch (IOException | ExecutionException e) {
        onFailure(String.valueOf(e.getMessage()));
      }
      Thread.sleep(INTERVAL_MS);
    }
  }

  private synchronized void onSuccess() {
    long nowNs = System.nanoTime();
    longestPauseNs = Math.max(longestPauseNs, nowNs - lastSuccessNs);
    lastSuccessNs = nowNs;
  }

  private synchronized void onFailure(String cause) {
    failures.merge(cause, 1, Integer::sum);
  }

  private synchronized Outcome outcome() {
    if (task.isDone()) {
      try {
        task.get();
      } catch (ExecutionException | InterruptedException e) {
        throw new IllegalStateException("A probe stopped early", e);
      }
    }
    long pauseNs = Math.max(longestPauseNs, System.nanoTime() - lastSuccessNs);
    return new Outcome(new TreeMap<>(failures), pauseNs / 1e6);
  }

  /** Forgets what it has seen so far. */
  public synchronized void reset() {
    failures.clear();
    longestPauseNs = 0;
    lastSuccessNs = System.nanoTime();
  }

  @Override
  public void close() {
    task.cancel(true);
  }
}
