package dev.tidemark.bench.report;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Arrays;
import java.util.Collection;
import java.util.Locale;

/** Measured values, of which there is at least one. */
public final class Samples {
  private final double[] sorted;

  public Samples(double... values) {
    if (values.length == 0) {
      throw new IllegalArgumentException("Nothing was measured");
    }
    sorted = values.clone();
    Arrays.sort(sorted);
  }

  public static Samples of(Collection<Double> values) {
    return new Samples(values.stream().mapToDouble(Double::doubleValue).toArray());
  }

  public double median() {
    return (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
  }

  /** Returns the smallest value that at least {@code percent} of the values do not exceed. */
  public double percentile(double percent) {
    int rank = (int) Math.ceil(percent * sorted.length / 100 - 1e-9);
    return sorted[Math.max(0, rank - 1)];
  }

  /** Returns the median, followed by the range if there are several values. */
  @Override
  public String toString() {
    String range = " (" + format(sorted[0]) + " to " + format(sorted[sorted.length - 1]) + ")";
    return format(median()) + (sorted.length > 1 ? range : "");
  }

  /** Rounds to three significant digits; more would only show noise. */
  static String format(double value) {
    BigDecimal rounded = BigDecimal.valueOf(value).round(new MathContext(3)).stripTrailingZeros();
    return String.format(Locale.ROOT, "%,." + Math.max(0, rounded.scale()) + "f", rounded);
  }
}
