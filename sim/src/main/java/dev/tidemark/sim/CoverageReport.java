package dev.tidemark.sim;

import static java.util.Objects.requireNonNull;

import dev.tidemark.sim.fault.FaultKind;
import dev.tidemark.sim.load.Bystander;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Counts the runs that combined each feature with each kind of fault and with each other feature.
 */
public final class CoverageReport {
  private static final String NAME_COLUMN = "%-26s";
  private static final String COUNT_COLUMN = "%5s";

  private final Coverage total = new Coverage();
  private final Map<Enum<?>, int[]> runsWithFeature = new LinkedHashMap<>();

  CoverageReport() {
    Stream.concat(Stream.of(Feature.values()), Stream.of(FaultKind.values()))
        .forEach(row -> runsWithFeature.put(row, new int[Feature.values().length]));
  }

  void add(Simulation.Outcome outcome) {
    Set<Feature> features = outcome.coverage().features();
    total.add(outcome.coverage());
    runsWithFeature.forEach((row, counts) -> {
      if (row instanceof FaultKind kind
          ? outcome.faults().containsKey(kind)
          : row instanceof Feature feature && features.contains(feature)) {
        features.forEach(other -> counts[column(other)]++);
      }
    });
  }

  private static int column(Feature feature) {
    return List.of(Feature.values()).indexOf(feature);
  }

  /** The coverage of all runs together. */
  public Coverage total() {
    return total;
  }

  /** A table with a numbered column for each feature, and a row for each feature and fault. */
  public List<String> lines() {
    List<String> lines = new ArrayList<>();
    StringBuilder header = new StringBuilder(NAME_COLUMN.formatted("runs with both"));
    for (Feature feature : Feature.values()) {
      header.append(COUNT_COLUMN.formatted(column(feature) + 1));
    }
    lines.add(header.toString());
    runsWithFeature.forEach((row, counts) -> {
      String name =
          row instanceof Feature feature
              ? "%2d %s".formatted(column(feature) + 1, feature.word())
              : "   " + ((FaultKind) row).word();
      StringBuilder line = new StringBuilder(NAME_COLUMN.formatted(name));
      Arrays.stream(counts)
          .forEach(count -> line.append(COUNT_COLUMN.formatted(count == 0 ? "." : count)));
      lines.add(line.toString());
    });
    long met =
        Stream.of(FaultKind.values())
            .flatMapToInt(kind -> Arrays.stream(requireNonNull(runsWithFeature.get(kind))))
            .filter(count -> count > 0)
            .count();
    lines.add(
        "pairs of feature and fault that ran together: %d of %d"
            .formatted(met, Feature.values().length * FaultKind.values().length));
    lines.add(
        "judged requests of bystanders: %,d, of which %,d without a lease"
            .formatted(total.bystanderRequests(), total.bystanderRequestsWithoutLease()));
    lines.add(
        "judged requests of share groups: %,d, and of transactions: %,d, of which %,d beside an unhealthy state partition"
            .formatted(
                total.bystanderRequests(Bystander.Kind.SHARE_GROUP),
                total.bystanderRequests(Bystander.Kind.TRANSACTION),
                total.bystanderRequestsBesideFault()));
    lines.add(
        Stream.of(Remedy.values())
            .map(remedy -> remedy.word() + " " + total.remedies(remedy))
            .collect(Collectors.joining(", ", "remedies from the manual: ", "")));
    lines.add("APIs: " + String.join(", ", total.apis().stream().map(api -> api.name).toList()));
    lines.add("configs: " + String.join(", ", total.configs()));
    return lines;
  }
}
