package dev.tidemark.metrics;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongBinaryOperator;

/** Merges the shards' values of each metric into one series. Used by one thread at a time. */
public final class MetricTotals implements MetricVisitor {
  private record Series(String name, List<String> labels) {}

  @SuppressWarnings("ArrayRecordComponent") // never changed or compared
  private record Summary(double[] quantiles, Latency.Sample sample, double unitMs) {}

  private final Map<Series, Long> gauges = new LinkedHashMap<>();
  private final Map<Series, Long> counters = new LinkedHashMap<>();
  private final Map<Series, Summary> summaries = new LinkedHashMap<>();

  @Override
  public void gauge(String name, List<String> labels, long value) {
    gauge(name, labels, value, Long::sum);
  }

  @Override
  public void gauge(String name, List<String> labels, long value, LongBinaryOperator join) {
    gauges.merge(new Series(name, labels), value, join::applyAsLong);
  }

  @Override
  public void counter(String name, List<String> labels, long value) {
    counters.merge(new Series(name, labels), value, Long::sum);
  }

  @Override
  public void latency(
      String name, List<String> labels, double[] quantiles, Latency.Sample sample, double unitMs) {
    summaries.merge(
        new Series(name, labels),
        new Summary(quantiles, sample, unitMs),
        (one, other) -> new Summary(quantiles, one.sample.plus(other.sample), unitMs));
  }

  public void visit(MetricVisitor visitor) {
    gauges.forEach((series, value) -> visitor.gauge(series.name, series.labels, value));
    counters.forEach((series, value) -> visitor.counter(series.name, series.labels, value));
    summaries.forEach((series, one) ->
        visitor.latency(series.name, series.labels, one.quantiles, one.sample, one.unitMs));
  }
}
