package dev.tidemark.matrix;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.tidemark.testing.Await;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;

/**
 * Has each application write to each partition of its topic, in rounds. A record's key is {@code
 * ROUND-PARTITION}.
 */
final class Traffic implements AutoCloseable {
  static final List<Integer> PARTITIONS = List.of(0, 1, 2);
  private static final long INTERVAL_MS = 500;

  /** A round, and {@link System#nanoTime} at its start. */
  record Mark(long round, long atNs) {
    /** Whether this is the key of a write to that partition in this round or a later one. */
    boolean covers(String key, int partition) {
      String[] parts = key.split("-", -1);
      return Long.parseLong(parts[0]) >= round && Integer.parseInt(parts[1]) == partition;
    }
  }

  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final Collection<Application> applications;
  private long round;
  private boolean paused = true;

  /** Starts paused. */
  Traffic(Collection<Application> applications) {
    this.applications = List.copyOf(applications);
    var _ = timer.scheduleWithFixedDelay(this::mark, INTERVAL_MS, INTERVAL_MS, MILLISECONDS);
  }

  /** Starts a round at once. */
  synchronized Mark mark() {
    Mark mark = new Mark(++round, System.nanoTime());
    if (!paused) {
      for (Application application : applications) {
        PARTITIONS.forEach(partition -> application.write(partition, round + "-" + partition));
      }
    }
    return mark;
  }

  /** The rounds go on during a pause, without writes. */
  synchronized void setPaused(boolean paused) {
    this.paused = paused;
  }

  private synchronized long round() {
    return round;
  }

  /** Leaves the applications in the cluster's present state, for less than {@link Await} allows. */
  void continueFor(Duration duration) throws Exception {
    long last = round() + duration.toMillis() / INTERVAL_MS;
    Await.until("round " + last, () -> round() >= last);
  }

  @Override
  public void close() {
    timer.shutdownNow();
  }
}
