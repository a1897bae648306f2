package dev.tidemark.metrics;

import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.IntCountsHistogram;

/**
 * A distribution of durations: count and sum since startup, and quantiles over the last one to two
 * minutes with an error of at most 1%. It allocates nothing per value, and old values expire
 * without a timer. Owned by one shard.
 */
public final class Latency {
  private static final long WINDOW_NS = TimeUnit.MINUTES.toNanos(1);
  private static final int DIGITS = 2;

  private IntCountsHistogram current = new IntCountsHistogram(DIGITS);
  private IntCountsHistogram previous = new IntCountsHistogram(DIGITS);
  private long windowStartNs;
  private long count;
  private long sumNs;

  public Latency(long nowNs) {
    windowStartNs = nowNs;
  }

  public void add(long durationNs, long nowNs) {
    rotate(nowNs);
    current.recordValue(durationNs / 1000);
    count++;
    sumNs += durationNs;
  }

  private void rotate(long nowNs) {
    long age = nowNs - windowStartNs;
    if (age < WINDOW_NS) {
      return;
    }
    IntCountsHistogram oldest = previous;
    previous = current;
    current = oldest;
    current.reset();
    if (age >= 2 * WINDOW_NS) {
      previous.reset();
    }
    windowStartNs = nowNs;
  }

  /** A copy of the values so far, which another thread may read. */
  public Sample sample(long nowNs) {
    rotate(nowNs);
    IntCountsHistogram both = current.copy();
    both.add(previous);
    return new Sample(both, count, sumNs / 1e6);
  }

  /** {@code recentUs} has the values of the last one to two minutes. */
  public record Sample(IntCountsHistogram recentUs, long count, double sumMs) {
    public Sample plus(Sample other) {
      IntCountsHistogram both = recentUs.copy();
      both.add(other.recentUs);
      return new Sample(both, count + other.count, sumMs + other.sumMs);
    }

    /** The quantiles in milliseconds; 0 without recent values. */
    public double[] quantilesMs(double[] quantiles) {
      return Arrays.stream(quantiles)
          .map(one -> recentUs.getValueAtPercentile(one * 100) / 1000.0)
          .toArray();
    }
  }
}
