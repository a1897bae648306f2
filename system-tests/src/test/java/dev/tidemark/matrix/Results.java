package dev.tidemark.matrix;

import static java.util.stream.Collectors.joining;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/** The cells of a run on one product. */
final class Results {
  private static final Duration ALLOWED_DELAY = Duration.ofSeconds(1);

  /**
   * A client on a log, or through a fault.
   *
   * @param column a {@link Log} or a {@link Fault}
   */
  record Cell(Client client, Enum<?> column) {
    @Override
    public String toString() {
      return client + ", " + column;
    }
  }

  private final String product;
  private final Map<Cell, Optional<Problem>> outcomes = new LinkedHashMap<>();
  private final Map<Cell, Resumption> resumptions = new LinkedHashMap<>();

  Results(String product) {
    this.product = product;
  }

  /** A cell keeps its first problem. */
  void add(Cell cell, Optional<Problem> problem) {
    if (problemOf(cell).isEmpty()) {
      outcomes.put(cell, problem);
      problem.ifPresent(one -> IO.println("%s: %s: %s".formatted(product, cell, one)));
    }
  }

  void add(Cell cell, Resumption resumption) {
    resumptions.put(cell, resumption);
    IO.println("%s: %s: resumed after %s s".formatted(product, cell, seconds(resumption)));
  }

  Optional<Problem> problemOf(Cell cell) {
    return outcomes.getOrDefault(cell, Optional.empty());
  }

  private List<Cell> cells() {
    return List.copyOf(outcomes.keySet());
  }

  List<Cell> failedCells() {
    return cells().stream().filter(cell -> problemOf(cell).isPresent()).toList();
  }

  String outcomeOf(Cell cell) {
    return outcomes.containsKey(cell)
        ? problemOf(cell).map(Problem::summary).orElse("yes")
        : "not run";
  }

  /** The outcomes, as a table in Markdown. */
  String table() {
    return table(cells(), this::outcomeOf);
  }

  /** The times of both runs, as a table in Markdown. */
  String timesBeside(Results kafka) {
    return table(
        List.copyOf(resumptions.keySet()),
        cell -> {
          Resumption own = resumptions.get(cell);
          Resumption other = kafka.resumptions.get(cell);
          if (own == null || other == null) {
            return "not run";
          }
          boolean isLate =
              isLate(own.producer(), other.producer()) || isLate(own.consumer(), other.consumer());
          return (isLate ? "**%s** (%s)" : "%s (%s)").formatted(seconds(own), seconds(other));
        });
  }

  private static boolean isLate(Optional<Duration> own, Optional<Duration> kafka) {
    return kafka.isPresent()
        && (own.isEmpty() || own.get().minus(kafka.get()).compareTo(ALLOWED_DELAY) > 0);
  }

  private static String seconds(Resumption resumption) {
    return Stream.of(resumption.producer(), resumption.consumer())
        .map(time -> time.map(one -> String.format(Locale.ROOT, "%.1f", one.toMillis() / 1e3)))
        .map(text -> text.orElse("–"))
        .collect(joining(" / "));
  }

  private static String table(List<Cell> cells, Function<Cell, String> text) {
    var columns = cells.stream().map(Cell::column).distinct().toList();
    Map<Client, List<String>> rows = new TreeMap<>();
    for (Client client : cells.stream().map(Cell::client).distinct().toList()) {
      rows.put(client, columns.stream().map(one -> text.apply(new Cell(client, one))).toList());
    }
    List<String> lines = new ArrayList<>();
    lines.add(row("Client", columns));
    lines.add("|---".repeat(columns.size() + 1) + "|\n");
    rows.forEach((client, texts) -> lines.add(row(client, texts)));
    return String.join("", lines);
  }

  private static String row(Object first, List<?> rest) {
    return rest.stream()
        .map(Object::toString)
        .collect(joining(" | ", "| " + first + " | ", " |\n"));
  }
}
