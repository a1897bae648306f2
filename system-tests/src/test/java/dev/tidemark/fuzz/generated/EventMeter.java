package dev.tidemark.fuzz.generated;

import com.sun.management.ThreadMXBean;
import dev.tidemark.env.Background;
import dev.tidemark.env.Clock;
import dev.tidemark.env.Randomness;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import java.lang.management.ManagementFactory;

/**
 * Finds the longest event of a {@link VirtualNode}, in CPU time of its thread. Background work runs
 * on that thread too, but does not count, because it blocks no shard in a real server.
 */
final class EventMeter {
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  private long backgroundNs;
  private long longestNs;
  private long backgroundBytes;
  private long mostBytes;

  void measure(Runnable event) {
    long startNs = THREADS.getCurrentThreadCpuTime() - backgroundNs;
    long startBytes = THREADS.getCurrentThreadAllocatedBytes() - backgroundBytes;
    event.run();
    long bytes = THREADS.getCurrentThreadAllocatedBytes() - backgroundBytes - startBytes;
    mostBytes = Math.max(mostBytes, bytes);
    long ns = THREADS.getCurrentThreadCpuTime() - backgroundNs - startNs;
    longestNs = Math.max(longestNs, ns);
  }

  /** The longest event since the last call. */
  long takeLongestMs() {
    long ms = longestNs / 1_000_000;
    longestNs = 0;
    return ms;
  }

  /** The most that one event has allocated since the last call, which load does not affect. */
  long takeMostBytes() {
    long bytes = mostBytes;
    mostBytes = 0;
    return bytes;
  }

  /** Wraps a shard so that its background work is excluded from the measurement. */
  Shard watch(Shard shard) {
    return new Watched(shard);
  }

  private final class Watched implements Shard, Background {
    private final Shard shard;

    Watched(Shard shard) {
      this.shard = shard;
    }

    @Override
    public <T> void run(String queue, Work<T> work, Reply<T> reply) {
      Work<T> unmeasured =
          () -> {
            long startNs = THREADS.getCurrentThreadCpuTime();
            long startBytes = THREADS.getCurrentThreadAllocatedBytes();
            try {
              return work.run();
            } finally {
              backgroundNs += THREADS.getCurrentThreadCpuTime() - startNs;
              backgroundBytes += THREADS.getCurrentThreadAllocatedBytes() - startBytes;
            }
          };
      shard.background().run(queue, unmeasured, reply);
    }

    @Override
    public String name() {
      return shard.name();
    }

    @Override
    public void execute(Runnable event) {
      shard.execute(event);
    }

    @Override
    public boolean isCurrent() {
      return shard.isCurrent();
    }

    @Override
    public Clock clock() {
      return shard.clock();
    }

    @Override
    public Timers timers() {
      return shard.timers();
    }

    @Override
    public Background background() {
      return this;
    }

    @Override
    public Randomness randomness() {
      return shard.randomness();
    }
  }
}
