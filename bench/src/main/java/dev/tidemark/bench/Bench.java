package dev.tidemark.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.bench.report.LatencyPlots;
import dev.tidemark.bench.report.Report;
import dev.tidemark.bench.report.SyncedPlot;
import dev.tidemark.bench.workload.Catalog;
import dev.tidemark.bench.workload.Workload;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command line of {@code bench/run}. */
@Command(
    name = "bench/run",
    sortOptions = false,
    usageHelpWidth = 100,
    description = {
      "Measures Tidemark beside Apache Kafka or another Tidemark build, on this machine.",
      "Exit code 0: everything was measured; 1: something failed; 2: usage error."
    })
public final class Bench implements Callable<Integer> {
  @Mixin final RunOptions options = new RunOptions();

  private List<String> arguments = List.of();

  public static void main(String[] args) {
    System.setOut(new PrintStream(System.out, true, UTF_8));
    System.exit(execute(List.of(args)));
  }

  static int execute(List<String> args) {
    Bench bench = new Bench();
    bench.arguments = args;
    return bench.commandLine().execute(args.toArray(String[]::new));
  }

  CommandLine commandLine() {
    return new CommandLine(this)
        .setExecutionExceptionHandler((error, command, parsed) -> {
          if (!(error instanceof IOException)) {
            throw error;
          }
          command.getErr().println("bench: " + error.getMessage());
          return 1;
        });
  }

  @Override
  public Integer call() throws Exception {
    options.validate();
    return new Runner(options, "bench/run " + String.join(" ", arguments)).run() ? 0 : 1;
  }

  @Command(name = "list", description = "Lists the workloads and their methods.")
  void list() {
    for (Workload workload : Catalog.ALL) {
      System.out.printf(
          "%s (%s%s)%n    %s%n",
          workload.name(),
          Catalog.DEFAULT.contains(workload.name()) ? "default, " : "",
          workload.runsOnKafka() ? "also on Kafka" : "Tidemark only",
          workload.method());
    }
    Catalog.SETS.forEach((name, members) ->
        System.out.printf("%s (a set)%n    %s%n", name, String.join(", ", members)));
  }

  @Command(name = "report", description = "Prints a saved JSON report as Markdown.")
  void report(
      @Parameters(paramLabel = "FILE") Path file,
      @Option(names = "--plot", paramLabel = "FILE", description = RunOptions.PLOT)
          @Nullable Path plot,
      @Option(
              names = "--plots",
              paramLabel = "DIR",
              description = "Draws the sustained and hold workloads into this directory.")
          @Nullable Path plots)
      throws IOException {
    Report report = Report.read(file);
    System.out.print(report.markdown());
    if (plot != null) {
      SyncedPlot.save(report, plot);
    }
    if (plots != null) {
      LatencyPlots.save(report, plots);
    }
  }
}
