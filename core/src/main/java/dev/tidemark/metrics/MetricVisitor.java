package dev.tidemark.metrics;

import java.util.Arrays;
import java.util.List;
import java.util.function.LongBinaryOperator;

/**
 * Takes in metrics one by one, on the data shard. Names are those of Kafka's JMX exporter rules.
 * Labels alternate between name and value.
 */
public interface MetricVisitor {
  /** A number that goes up and down. */
  void gauge(String name, List<String> labels, long value);

  /** A gauge whose values on several shards are not summed, but joined by {@code join}. */
  default void gauge(String name, List<String> labels, long value, LongBinaryOperator join) {
    gauge(name, labels, value);
  }

  /** A distribution of durations, in units of {@code unitMs}. */
  default void latency(
      String name, List<String> labels, double[] quantiles, Latency.Sample sample, double unitMs) {
    double[] values = Arrays.stream(sample.quantilesMs(quantiles)).map(ms -> ms / unitMs).toArray();
    summary(name, labels, quantiles, values, sample.count(), sample.sumMs() / unitMs);
  }

  /** A number that only grows; it begins at zero with the process. */
  void counter(String name, List<String> labels, long value);

  /**
   * A distribution.
   *
   * @param quantiles in ascending order, from 0 to 1
   * @param values the value of each quantile
   */
  void summary(
      String name,
      List<String> labels,
      double[] quantiles,
      double[] values,
      long count,
      double sum);
}
