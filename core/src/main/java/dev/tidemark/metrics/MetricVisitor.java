package dev.tidemark.metrics;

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

  /** A number that only grows; it begins at zero with the process. */
  void counter(String name, List<String> labels, long value);

  /**
   * A distribution of durations.
   *
   * @param quantiles in ascending order, from 0 to 1
   * @param unitMs the unit to report in; 1000 for seconds
   */
  void latency(
      String name, List<String> labels, double[] quantiles, Latency.Sample sample, double unitMs);
}
