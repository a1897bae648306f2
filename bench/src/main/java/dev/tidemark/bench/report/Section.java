package dev.tidemark.bench.report;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/** The part of a report that covers one workload: its method, table, notes and failures. */
final class Section {
  private final List<Result> results;
  private final List<String> sides;

  Section(Collection<String> allSides, List<Result> results) {
    this.results = results;
    this.sides = allSides.stream().filter(side -> !resultsOf(side).isEmpty()).toList();
  }

  String markdown() {
    List<String> lines = new ArrayList<>();
    lines.addAll(List.of("", "## " + results.get(0).workload(), "", results.get(0).method(), ""));
    List<String> titles =
        sides.stream()
            .flatMap(side -> resultsOf(side).stream())
            .flatMap(result -> result.figures().keySet().stream())
            .distinct()
            .toList();
    if (!titles.isEmpty()) {
      boolean hasRatio = sides.size() == 2;
      lines.add("| Measurement | " + String.join(" | ", sides) + (hasRatio ? " | Ratio |" : " |"));
      lines.add("|---|" + "--:|".repeat(hasRatio ? 3 : sides.size()));
      titles.forEach(title -> lines.add(row(title)));
      lines.add("");
    }
    for (Result result : results) {
      result.notes().forEach(note -> lines.add("- " + result.side() + ": " + note));
      if (result.failure() != null) {
        lines.add("- " + result.side() + " **failed**: " + result.failure());
      }
    }
    return String.join("\n", lines).stripTrailing() + "\n";
  }

  private String row(String title) {
    List<String> cells = new ArrayList<>(List.of(title));
    List<Double> medians = new ArrayList<>();
    for (String side : sides) {
      List<Double> values =
          resultsOf(side).stream()
              .flatMap(result -> result.figures().getOrDefault(title, List.of()).stream())
              .toList();
      if (values.isEmpty()) {
        cells.add(resultsOf(side).stream().anyMatch(one -> one.failure() != null) ? "failed" : "");
      } else {
        cells.add(Samples.of(values).toString());
        medians.add(Samples.of(values).median());
      }
    }
    if (sides.size() == 2) {
      boolean isDefined = medians.size() == 2 && medians.get(1) > 0;
      cells.add(isDefined ? Samples.format(medians.get(0) / medians.get(1)) : "");
    }
    return "| " + String.join(" | ", cells) + " |";
  }

  private List<Result> resultsOf(String side) {
    return results.stream().filter(result -> result.side().equals(side)).toList();
  }
}
