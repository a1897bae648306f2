package dev.tidemark.server.metrics;

import dev.tidemark.metrics.Latency;
import dev.tidemark.metrics.MetricVisitor;
import io.prometheus.metrics.config.EscapingScheme;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.prometheus.metrics.model.snapshots.Quantiles;
import io.prometheus.metrics.model.snapshots.SummarySnapshot;
import io.prometheus.metrics.model.snapshots.SummarySnapshot.SummaryDataPointSnapshot;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The samples of one scrape, in the model of the Prometheus client. Used by one thread at a time.
 */
public final class Scrape implements MetricVisitor {
  public static final String CONTENT_TYPE = PrometheusTextFormatWriter.CONTENT_TYPE;

  private final Map<String, GaugeSnapshot.Builder> gauges = new HashMap<>();
  private final Map<String, CounterSnapshot.Builder> counters = new HashMap<>();
  private final Map<String, SummarySnapshot.Builder> summaries = new HashMap<>();
  private List<String> lastPairs = List.of();
  private Labels lastLabels = Labels.EMPTY;

  /**
   * Starts with the process metrics. Adding them here also loads the Prometheus client's classes
   * before a shard needs them.
   */
  public Scrape() {
    this(true);
  }

  private Scrape(boolean withProcess) {
    if (withProcess) {
      ProcessMetrics.addTo(this);
    }
  }

  /** Returns a scrape without the process metrics. */
  public static Scrape empty() {
    return new Scrape(false);
  }

  @Override
  public void gauge(String name, List<String> labels, long value) {
    gauge(name, labels(labels), (double) value);
  }

  void gauge(String name, Labels labels, long value) {
    gauge(name, labels, (double) value);
  }

  void gauge(String name, Labels labels, double value) {
    gauges
        .computeIfAbsent(name, key -> GaugeSnapshot.builder().name(key))
        .dataPoint(new GaugeDataPointSnapshot(value, labels, null));
  }

  @Override
  public void counter(String name, List<String> labels, long value) {
    counter(name, labels(labels), (double) value);
  }

  /** Adds a counter in seconds, from a value in nanoseconds. */
  public void seconds(String name, List<String> labels, long valueNs) {
    counter(name, labels(labels), valueNs / 1e9);
  }

  void counter(String name, Labels labels, double value) {
    counters
        .computeIfAbsent(
            name, key -> CounterSnapshot.builder().name(key.replaceFirst("_total$", "")))
        .dataPoint(new CounterDataPointSnapshot(value, labels, null, 0));
  }

  @Override
  public void latency(
      String name, List<String> labels, double[] quantiles, Latency.Sample sample, double unitMs) {
    double[] values = Arrays.stream(sample.quantilesMs(quantiles)).map(ms -> ms / unitMs).toArray();
    summary(name, labels, quantiles, values, sample.count(), sample.sumMs() / unitMs);
  }

  void summary(
      String name,
      List<String> labels,
      double[] quantiles,
      double[] values,
      long count,
      double sum) {
    Quantiles.Builder points = Quantiles.builder();
    for (int i = 0; i < quantiles.length; i++) {
      points.quantile(quantiles[i], values[i]);
    }
    summaries
        .computeIfAbsent(name, key -> SummarySnapshot.builder().name(key))
        .dataPoint(
            SummaryDataPointSnapshot.builder()
                .labels(labels(labels))
                .quantiles(points.build())
                .count(count)
                .sum(sum)
                .build());
  }

  /**
   * Converts name-value pairs to labels. Caches the last result, because consecutive samples
   * usually share their labels and the library validates and sorts them each time.
   */
  private Labels labels(List<String> pairs) {
    if (!pairs.equals(lastPairs)) {
      lastPairs = pairs;
      lastLabels = Labels.of(pairs.toArray(String[]::new));
    }
    return lastLabels;
  }

  MetricSnapshots snapshots() {
    MetricSnapshots.Builder all = MetricSnapshots.builder();
    gauges.values().forEach(family -> all.metricSnapshot(family.build()));
    counters.values().forEach(family -> all.metricSnapshot(family.build()));
    summaries.values().forEach(family -> all.metricSnapshot(family.build()));
    return all.build();
  }

  /** Writes all samples in text format 0.0.4. */
  public void writeTo(OutputStream out) throws IOException {
    // All names are plain ASCII, so use the scheme that skips escaping.
    PrometheusTextFormatWriter.create().write(out, snapshots(), EscapingScheme.ALLOW_UTF8);
  }
}
