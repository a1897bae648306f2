package dev.tidemark.cli.health;

import dev.tidemark.cli.common.BootstrapOptions;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.losttail.LostTailCalls;
import dev.tidemark.cli.survey.ClusterCalls;
import dev.tidemark.cli.survey.HangingTransaction;
import dev.tidemark.cli.survey.Survey;
import dev.tidemark.server.contract.Finding;
import dev.tidemark.server.contract.Finding.Severity;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidemark doctor}. */
@Command(
    name = "doctor",
    description =
        "Checks brokers, disks, replication and contracts, and says how to fix each problem.")
public final class DoctorCommand implements Callable<Integer> {
  record Report(int brokers, int partitions, List<Finding> findings, List<String> unknown) {}

  @Mixin BootstrapOptions bootstrap = new BootstrapOptions();
  @Mixin OutputOptions output = new OutputOptions();

  @Option(
      names = "--fail-on",
      paramLabel = "SEVERITY",
      description =
          "Exit with 1 on a finding of at least this severity: critical (default), warning or info.")
  Severity failOn = Severity.CRITICAL;

  @Option(names = "--all", description = "Also list common trade-offs, with severity INFO.")
  boolean all;

  @Override
  public Integer call() throws CommandException, IOException {
    ClusterCalls calls = bootstrap.calls();
    Survey survey = Survey.take(calls);
    List<String> unknown = new ArrayList<>(Doctor.blindSpots(survey));
    List<Finding> everything =
        Doctor.examine(
            survey,
            survey.tidemark()
                ? new LostTailCalls(calls.caller()).listAll(survey, unknown::add)
                : Map.of(),
            hanging(calls, survey, unknown));
    List<Finding> findings =
        everything.stream()
            .filter(one -> all || failOn == Severity.INFO || one.severity() != Severity.INFO)
            .map(one -> one.withOptions(bootstrap.asOption()))
            .toList();
    Report report =
        new Report(survey.brokers().size(), survey.partitions().size(), findings, unknown);
    output.print(
        report,
        () -> {
          if (!findings.isEmpty()) {
            FindingsTable.print(findings);
          }
          unknown.forEach(line -> System.out.println("Not checked: " + line));
          int hidden = everything.size() - findings.size();
          System.out.printf(
              "Brokers: %d. Partitions: %d. Findings: %d%s.%n",
              report.brokers(),
              report.partitions(),
              findings.size(),
              hidden == 0 ? "" : "; --all adds " + hidden + " of severity INFO");
        });
    return findings.stream().anyMatch(one -> one.severity().compareTo(failOn) <= 0)
        ? ExitCodes.FAILURE
        : ExitCodes.OK;
  }

  private static List<HangingTransaction> hanging(
      ClusterCalls calls, Survey survey, List<String> unknown) {
    try {
      return HangingTransaction.findAll(calls, survey);
    } catch (IOException e) {
      unknown.add("Hanging transactions: " + FailureText.of(e) + ".");
      return List.of();
    }
  }
}
