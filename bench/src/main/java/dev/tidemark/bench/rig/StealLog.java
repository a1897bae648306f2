package dev.tidemark.bench.rig;

import dev.tidemark.bench.load.Tasks;
import java.time.Instant;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;

/** When the host took cores from this virtual machine, which tells its pauses from a product's. */
public final class StealLog {
  /** The kernel counts in ticks of 10 ms, and each reading costs the machine some CPU. */
  private static final long INTERVAL_NS = 50_000_000;

  private final NavigableMap<Instant, Double> stealSeconds = new ConcurrentSkipListMap<>();

  /** Reads the steal time while {@code work} runs, and returns its result. */
  public <T> T recordDuring(Callable<T> work) throws Exception {
    AtomicBoolean isDone = new AtomicBoolean();
    Future<?> reader =
        Tasks.start(() -> {
          while (!isDone.get()) {
            add(Instant.now(), Usage.stealSecondsSinceBoot());
            Tasks.parkUntil(System.nanoTime() + INTERVAL_NS);
          }
          return true;
        });
    try {
      return work.call();
    } finally {
      isDone.set(true);
      add(Instant.now(), Usage.stealSecondsSinceBoot());
      reader.get();
    }
  }

  /** Adds a reading of the cumulative steal time. */
  public void add(Instant time, double seconds) {
    stealSeconds.put(time, seconds);
  }

  /** The steal time between the readings that enclose this period, summed over the cores. */
  public long msBetween(Instant start, Instant end) {
    Map.Entry<Instant, Double> before = stealSeconds.floorEntry(start);
    Map.Entry<Instant, Double> after = stealSeconds.ceilingEntry(end);
    double first = (before == null ? stealSeconds.firstEntry() : before).getValue();
    double last = (after == null ? stealSeconds.lastEntry() : after).getValue();
    return Math.round(1_000 * (last - first));
  }
}
