package dev.tidemark.bench.workload;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The user's changes to the sizes that workloads choose. A null keeps the workload's own value.
 *
 * @param scale multiplies durations, volumes and warm-up limits
 * @param config overrides for every node
 */
public record Sizing(
    double scale,
    @Nullable Double seconds,
    @Nullable Integer rounds,
    @Nullable Integer partitions,
    @Nullable Double maxWarmUpSeconds,
    Map<String, String> config) {
  private static final double MIN_SECONDS = 0.2;

  /** Returns the length of a timed measurement. */
  double seconds(double standard) {
    return seconds != null ? seconds : Math.max(MIN_SECONDS, standard * scale);
  }

  int rounds(int standard) {
    return rounds != null ? rounds : standard;
  }

  int partitions(int standard) {
    return partitions != null ? partitions : Math.max(3, count(standard));
  }

  double maxWarmUpSeconds(double standard) {
    return maxWarmUpSeconds != null ? maxWarmUpSeconds : standard * scale;
  }

  int count(int standard) {
    return (int) Math.max(1, standard * scale);
  }
}
