package dev.tidemark.bench;

import dev.tidemark.bench.workload.Catalog;
import dev.tidemark.bench.workload.Sizing;
import dev.tidemark.bench.workload.Workload;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** What to measure, on which products, and at which size. */
final class RunOptions {
  private static final double SMOKE_SCALE = 0.02;

  static final String PLOT = "Draws the rates of the synced workload into this SVG file.";

  @Spec(Spec.Target.MIXEE)
  @Nullable CommandSpec command;

  @Parameters(
      paramLabel = "WORKLOAD",
      description = "Names from 'list' (default: the default set).")
  List<String> names = new ArrayList<>();

  @Option(names = "--all", description = "Runs every workload.")
  boolean all;

  @Option(
      names = "--tidemark",
      paramLabel = "RELEASE",
      defaultValue = "${env:TIDEMARK_DIST}",
      description = "The tarball or directory to measure (default: builds this checkout).")
  @Nullable Path tidemark;

  @Option(
      names = "--against",
      paramLabel = "BASELINE",
      description = "kafka (the default), none, or another Tidemark tarball or directory.")
  String against = "kafka";

  @Option(
      names = "--pairs",
      paramLabel = "N",
      description = "Measures both sides N times, in alternating order (default: 1).")
  int pairs = 1;

  @Option(names = "--rounds", paramLabel = "N", description = "Rounds per figure, side and pair.")
  @Nullable Integer rounds;

  @Option(names = "--seconds", paramLabel = "S", description = "Length of each timed measurement.")
  @Nullable Double seconds;

  @Option(names = "--warm-up", paramLabel = "S", description = "Longest warm-up for each load.")
  @Nullable Double warmUpSeconds;

  @Option(
      names = "--partitions",
      paramLabel = "N",
      description = "For the partitions, console, link, migration and backup-cut workloads.")
  @Nullable Integer partitions;

  @Option(names = "--scale", paramLabel = "X", description = "Multiplies durations and volumes.")
  double scale = 1;

  @Option(
      names = "--smoke",
      description = "Only checks that workloads run: tiny sizes, no warm-up.")
  boolean smoke;

  @Option(names = "--config", paramLabel = "KEY=VALUE", description = "A config for every node.")
  Map<String, String> config = new HashMap<>();

  @Option(
      names = "--time-limit",
      paramLabel = "MINUTES",
      description = "Stops after this time, and reports the remaining workloads as failed.")
  double timeLimitMinutes = 24 * 60;

  @Option(
      names = "--home",
      paramLabel = "DIR",
      defaultValue = "${env:BENCH_HOME:-${env:TMPDIR:-/tmp}/tidemark-bench}",
      description = "For the nodes' data, Kafka's jars and reports (default: ${DEFAULT-VALUE}).")
  Path home = Path.of("");

  @Option(
      names = {"-o", "--out"},
      paramLabel = "FILE",
      description =
          "The JSON report; the Markdown goes beside it. An existing report keeps the results of"
              + " other workloads.")
  @Nullable Path out;

  @Option(names = "--plot", paramLabel = "FILE", description = PLOT)
  @Nullable Path plot;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Shows this text.")
  boolean help;

  void validate() {
    for (String name : expandedNames()) {
      require(
          Catalog.ALL.stream().anyMatch(workload -> workload.name().equals(name)),
          "Unknown workload '" + name + "'; 'bench/run list' shows the names");
    }
    require(
        pairs >= 1 && (rounds == null || rounds >= 1), "--pairs and --rounds must be at least 1");
    require(
        scale > 0 && timeLimitMinutes > 0 && (seconds == null || seconds > 0),
        "--scale, --seconds and --time-limit must be above 0");
    require(warmUpSeconds == null || warmUpSeconds >= 0, "--warm-up must not be negative");
    require(partitions == null || partitions >= 3, "--partitions must be at least 3");
    require(
        plot == null || workloads().stream().anyMatch(one -> one.name().equals("synced")),
        "--plot needs the synced workload; 'bench/run report' plots a saved report");
  }

  private void require(boolean condition, String message) {
    if (!condition) {
      throw new ParameterException(Objects.requireNonNull(command).commandLine(), message);
    }
  }

  private List<String> expandedNames() {
    return names.stream()
        .flatMap(name -> Catalog.SETS.getOrDefault(name, List.of(name)).stream())
        .toList();
  }

  List<Workload> workloads() {
    Collection<String> chosen = names.isEmpty() ? Catalog.DEFAULT : expandedNames();
    return Catalog.ALL.stream().filter(one -> all || chosen.contains(one.name())).toList();
  }

  Sizing sizing() {
    return smoke
        ? new Sizing(SMOKE_SCALE, seconds, 1, partitions, 0.0, config)
        : new Sizing(scale, seconds, rounds, partitions, warmUpSeconds, config);
  }
}
