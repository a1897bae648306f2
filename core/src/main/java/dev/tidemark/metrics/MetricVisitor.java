package dev.tidemark.metrics;

import java.util.List;
import java.util.function.LongBinaryOperator;

/**
 * Receives metrics one at a time, on the data shard. Names follow Kafka's JMX exporter rules.
 * Labels alternate between name and value.
 */
public interface MetricVisitor {
  /** A value that can increase and decrease. */
  void gauge(String name, List<String> labels, long value);

  /** A gauge whose values on several shards are not summed, but joined by {@code join}. */
  default void gauge(String name, List<String> labels, long value, LongBinaryOperator join) {
    gauge(name, labels, value);
  }

  /** A value that only increases, from zero at startup. */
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
