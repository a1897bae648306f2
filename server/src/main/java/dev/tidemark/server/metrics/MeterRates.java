package dev.tidemark.server.metrics;

import java.util.List;
import java.util.Map;

/**
 * The attributes of a Kafka meter, derived from samples of a counter: its mean rate per second, and
 * exponentially weighted ones.
 */
final class MeterRates {
  private static final List<String> NAMES =
      List.of("OneMinuteRate", "FiveMinuteRate", "FifteenMinuteRate");
  private static final double[] WINDOW_SECONDS = {60, 300, 900};

  private final double[] rates = new double[WINDOW_SECONDS.length];
  private double count;
  private double ageSeconds;

  /** {@code seconds} have passed since the previous sample, or since the counter was zero. */
  void update(double newCount, double seconds, Map<String, Object> attributes) {
    if (newCount < count) { // a recreated topic counts from zero
      count = 0;
      ageSeconds = 0;
    }
    double rate = (newCount - count) / seconds;
    for (int i = 0; i < rates.length; i++) {
      double weight = ageSeconds == 0 ? 1 : 1 - Math.exp(-seconds / WINDOW_SECONDS[i]);
      rates[i] += weight * (rate - rates[i]);
      attributes.put(NAMES.get(i), rates[i]);
    }
    count = newCount;
    ageSeconds += seconds;
    attributes.put("MeanRate", count / ageSeconds);
  }
}
